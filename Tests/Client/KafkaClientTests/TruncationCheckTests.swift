import KafkaClient
import Primitives
import Testing

@Suite struct TruncationCheckTests {
  /// A consumer with a prefetch queue. Each record has a unique timestamp.
  private struct Model {
    let place = GroupMember.Partition(topic: 0, partition: 2)
    var check = TruncationCheck(topics: 1)
    var log: [Int64] = []
    var predecessors: [Int64: Int64] = [:]
    var clock: Int64 = 0
    var leader: Int32 = 1
    var position = 0
    var prefetched: [(offset: Int, timestamp: Int64, broker: Int32)] = []
    var delivered: [Int64] = []
    var restarts = 0

    mutating func append() {
      clock += 1
      predecessors[clock] = log.last
      log.append(clock)
    }

    /// Replaces the last records, so that no offset is out of range.
    mutating func failOver(losing count: Int, toAnotherBroker: Bool) {
      if toAnotherBroker { leader += 1 } else { check.noteDisconnect(from: leader) }
      let lost = min(count, log.count)
      log.removeLast(lost)
      for _ in 0..<lost { append() }
    }

    mutating func assign() {
      (position, prefetched) = (delivered.count, [])
      check.assign([place: Int64(position)])
    }

    mutating func fetch() {
      prefetched += (position..<log.count).map { ($0, log[$0], leader) }
      position = log.count
    }

    mutating func poll() {
      guard !prefetched.isEmpty else { return }
      let record = prefetched.removeFirst()
      switch check.decide(place, offset: Int64(record.offset), timestamp: record.timestamp, broker: record.broker) {
      case .deliver:
        #expect(predecessors[record.timestamp] == delivered.last)
        delivered.append(record.timestamp)
      case .drop: break
      case .seek(let offset): (position, prefetched) = (Int(offset), [])
      case .truncated:
        restarts += 1
        delivered = []
        assign()
      }
    }
  }

  @Test(arguments: [false, true]) func aConsumerNeverJoinsTwoLogs(losesRecords: Bool) {
    var restarts = 0
    for seed in UInt64(1)...200 {
      var random = RandomSource(seed: seed)
      var model = Model()
      model.assign()
      for _ in 0..<300 {
        switch random.next() % 20 {
        case 0: model.failOver(losing: losesRecords ? 3 : 0, toAnotherBroker: random.next() % 2 == 0)
        case 1: model.assign()
        case 2...4: model.append()
        case 5...8: model.fetch()
        default: model.poll()
        }
      }
      model.append()
      for _ in 0..<1000 {
        model.fetch()
        model.poll()
      }
      #expect(model.delivered == model.log, "seed \(seed)")
      restarts += model.restarts
    }
    #expect((restarts > 0) == losesRecords)
  }
}
