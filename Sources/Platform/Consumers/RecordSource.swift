import KafkaClient

/// The source of a consumer's records: a `GroupMember`, or a log in memory in tests.
package protocol RecordSource: AnyObject {
  func next(timeoutMilliseconds: Int32) -> GroupMember.Event?
  func start(at offsets: [GroupMember.Partition: Int64]) throws(ClientError)
  func stop() throws(ClientError)
  var hasLostPartitions: Bool { get }
  func commit(_ offsets: [GroupMember.Partition: Int64])
  func ranges(of places: [GroupMember.Partition], timeoutMilliseconds: Int32) throws(ClientError)
    -> [GroupMember.Partition: Range<Int64>]
  func partitionCount(ofTopic topic: Int, timeoutMilliseconds: Int32) throws(ClientError) -> Int32
}

extension GroupMember: RecordSource {}
