import KafkaClient
import Sinks

/// Finds running consumers of release 0.5 or older. They ignore `keep_followers` and the gateway's logical timestamps,
/// so they would store wrong results for a newer gateway's events.
package enum OldConsumers {
  package struct Found: Error, CustomStringConvertible {
    let clientID: String

    package var description: String {
      "the consumer \(clientID) runs release 0.5 or older, and would misread this gateway's events. Upgrade or stop it"
    }
  }

  /// Ends the client id of every newer consumer.
  static let clientIDSuffix: String = "+v2"
  private static let timeout: Duration = .seconds(1)

  /// Skips the groups that cannot be described, because a gateway must start while a coordinator is down.
  package static func requireNone(on bootstrapServers: String) async throws(Found) {
    let end = ContinuousClock.now + timeout * 4
    guard let admin = try? await Admin.connect(to: bootstrapServers, timeout: timeout, end: end),
      let groups = try? await admin.groups(timeout: timeout)
    else { return }
    for sink in [Sink.timeline, .notifications] {
      // The group of a generation in PostgreSQL begins with the same name.
      for group in groups where group.id.hasPrefix(sink.fileGroup) {
        let members = (try? await admin.members(of: group.id, timeout: timeout).members) ?? []
        for id in members.map(\.clientID) where id.hasPrefix("streamsocial-\(sink.rawValue)@") {
          guard id.hasSuffix(clientIDSuffix) else { throw Found(clientID: id) }
        }
      }
    }
  }
}
