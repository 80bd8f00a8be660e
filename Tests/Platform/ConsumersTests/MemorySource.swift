import Consumers
import KafkaClient
import Social

/// A topic with one partition in memory, with the interface of a group member and its own clock.
final class MemorySource: RecordSource {
  static let place = GroupMember.Partition(topic: 0, partition: 0)

  /// The first record has offset 0.
  var log: [ConsumedRecord] = []
  var partitions: Int32 = 1
  var isReachable = true
  var hasLostPartitions = false
  /// Offsets that the client loses the next time it reads them.
  var lost: Set<Int64> = []
  /// The group's events. They are delivered before records.
  var events: [GroupMember.Event] = []
  private(set) var starts: [Int64?] = []
  private(set) var stops = 0
  private(set) var committed: Int64?
  private(set) var nanoseconds: Int64 = 0
  private var position: Int64?

  func append(_ texts: String...) {
    for text in texts {
      let offset = Int64(log.count)
      let time = 1_750_000_000_000 + offset * 1000
      let id = EventID(milliseconds: time, random: (UInt64(log.count), UInt64(text.utf8.count)))
      let event = Event(id: id, user: 7, .post(text: text))
      log.append(
        ConsumedRecord(
          topic: SocialTopic.userActions.name, partition: 0, offset: offset, timestamp: time, value: event.json))
    }
  }

  func next(timeoutMilliseconds: Int32) -> GroupMember.Event? {
    if !events.isEmpty { return events.removeFirst() }
    while let offset = position, offset < log.count {
      position = offset + 1
      if lost.remove(offset) == nil { return .record(Self.place, log[Int(offset)]) }
    }
    nanoseconds += Int64(max(1, timeoutMilliseconds)) * 1_000_000
    return nil
  }

  func start(at offsets: [GroupMember.Partition: Int64]) {
    position = offsets[Self.place]
    starts.append(position)
    if let offset = position, offset > log.count {
      position = nil
      events.append(
        .failed(GroupMember.Failure(.offsetOutOfRange, Self.place, ClientError(code: 1, "offset out of range"))))
    }
  }

  func stop() {
    position = nil
    stops += 1
  }

  func commit(_ offsets: [GroupMember.Partition: Int64]) { committed = offsets[Self.place] }

  func ranges(of places: [GroupMember.Partition], timeoutMilliseconds: Int32) throws(ClientError)
    -> [GroupMember.Partition: Range<Int64>]
  {
    guard isReachable else { throw ClientError(code: -185, "no leader") }
    return [Self.place: 0..<Int64(log.count)]
  }

  func partitionCount(ofTopic topic: Int, timeoutMilliseconds: Int32) -> Int32 { partitions }
}
