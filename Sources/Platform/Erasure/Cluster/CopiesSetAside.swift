import Primitives

/// Why an erasure is not complete: brokers keep records of the platform outside of their logs. These may be the last
/// copy of living records, too, so only their retention or an operator removes them.
package struct CopiesSetAside: Error, CustomStringConvertible {
  package let servers: String
  package let places: [(broker: Int32, path: String)]

  package var description: String {
    let named = Text.list(places.map { "\($0.path) (broker \($0.broker))" }, limit: 10)
    return "the cluster at \(servers) has quarantined records, which may still have erased words: \(named). "
      + "They are deleted after streamsocial.stray.retention.ms. To erase sooner, export what you need from a local "
      + "folder with `streamsocial log recover TOPIC --folder PATH`, and delete that folder; its broker can keep "
      + "running. In a bucket, delete nothing, but lower the setting and restart the brokers. Then erase again"
  }
}
