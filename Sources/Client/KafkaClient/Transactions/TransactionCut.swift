import Primitives
import Wire

/// Offsets up to which a topic can be read without getting only a part of a transaction.
///
/// Partitions do not tell which of their records belong to the same transaction, and some producer may always be in the
/// middle of one. So each producer has its own ends, from a moment at which it was between two transactions.
package struct TransactionCut: Sendable {
  typealias Ends = [Int32: Int64]
  /// The transactional producers by their ids, each with its state in each partition.
  typealias Producers = [Int64: [Int32: State]]

  struct State: Equatable {
    var epoch: Int32
    var lastSequence: Int32
    var isOpen: Bool
  }

  /// The highest end of any producer, by partition.
  package private(set) var ends: [Int32: Int64] = [:]
  /// The producers that were never seen between two transactions. They are read up to `ends`.
  package private(set) var busyProducers: Set<Int64> = []
  /// The ends of all others are those of the first look.
  private var ownEnds: [Int64: Ends] = [:]
  private var firstEnds: Ends?

  /// Whether a transactional record belongs to what is read.
  package func contains(offset: Int64, in partition: Int32, ofProducer id: Int64) -> Bool {
    offset < (busyProducers.contains(id) ? ends : ownEnds[id] ?? firstEnds)?[partition] ?? 0
  }

  /// One look: the producers, then the partitions' ends, and then the producers again.
  mutating func note(_ before: Producers, _ present: Ends, _ after: Producers) {
    if firstEnds == nil { (firstEnds, busyProducers) = (present, Set(after.keys)) }
    ends.merge(present, uniquingKeysWith: max)
    for id in busyProducers where before[id] == after[id] && after[id]?.values.contains(where: \.isOpen) != true {
      ownEnds[id] = present
      busyProducers.remove(id)
    }
  }
}

extension BrokerConnection {
  /// Looks again and again, until no producer is busy or `timeout` is over. Nil if the brokers are too old to tell.
  package func transactionCut(of topic: String, timeout: Duration) async throws -> TransactionCut? {
    guard version(for: DescribeProducersRequest.self) != nil else { return nil }
    let deadline = ContinuousClock.now + timeout
    var (cut, leaders) = (TransactionCut(), [Leader]())
    while true {
      do throws(BrokerError) {
        if leaders.isEmpty { leaders = try await self.leaders(of: topic) }
        let before = try await Self.producers(of: topic, at: leaders)
        let ends = try await Self.ends(of: topic, at: leaders)
        cut.note(before, ends, try await Self.producers(of: topic, at: leaders))
        if cut.busyProducers.isEmpty || .now >= deadline { return cut }
      } catch {
        guard error.maySoonPass, .now < deadline else { throw error }
        leaders = []
      }
      try await Task.sleep(for: .milliseconds(leaders.isEmpty ? 100 : 2))
    }
  }

  private typealias Leader = (connection: BrokerConnection, partitions: [Int32])

  private func leaders(of topic: String) async throws(BrokerError) -> [Leader] {
    let state = try await clusterState(ofTopics: [topic])
    var leaders: [Leader] = []
    for (id, led) in Dictionary(grouping: state.topics.flatMap(\.partitions), by: \.leader) {
      guard let address = state.address(of: id) else {
        throw .refused(code: .leaderNotAvailable, message: "\(topic)-\(led[0].id)")
      }
      leaders.append((try await connect(to: address), led.map(\.id)))
    }
    return leaders
  }

  private static func ends(of topic: String, at leaders: [Leader]) async throws(BrokerError) -> TransactionCut.Ends {
    var ends: TransactionCut.Ends = [:]
    for (connection, partitions) in leaders {
      for row in try await connection.offsets(of: [(topic, partitions)], at: .latest) {
        guard let offset = row.offset else {
          throw .refused(code: .leaderNotAvailable, message: "\(topic)-\(row.partition)")
        }
        ends[row.partition] = offset
      }
    }
    return ends
  }

  private static func producers(of topic: String, at leaders: [Leader]) async throws(BrokerError)
    -> TransactionCut.Producers
  {
    var producers: TransactionCut.Producers = [:]
    for (connection, partitions) in leaders {
      let request = DescribeProducersRequest(of: [(topic, partitions)])
      for row in try await connection.send(request).topics.flatMap(\.partitions) {
        try BrokerError.check(row.errorCode, "\(topic)-\(row.partitionIndex)")
        // Only a transaction's marker gives a producer the epoch of a coordinator.
        for state in row.activeProducers where state.currentTxnStartOffset >= 0 || state.coordinatorEpoch >= 0 {
          producers[state.producerId, default: [:]][row.partitionIndex] = TransactionCut.State(
            epoch: state.producerEpoch, lastSequence: state.lastSequence, isOpen: state.currentTxnStartOffset >= 0)
        }
      }
    }
    return producers
  }
}
