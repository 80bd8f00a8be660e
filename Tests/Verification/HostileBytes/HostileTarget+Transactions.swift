import KafkaVectors
import Primitives
import Settings
import Transactions
import Wire

extension HostileTarget {
  /// A value of `__transaction_state` that a new coordinator loads. Then its producer sends each kind of request.
  static let transactionRecords = HostileTarget(
    name: "transaction-records",
    seeds: {
      try VectorFiles.rows("transaction-records/TransactionLogValue.ndjson").compactMap { row in
        ((row["storedHex"] ?? row["hex"]) as? String).map {
          Seed(VectorFiles.bytes(hex: $0), startingAt: [2, 10, 12, 16, 17])
        }
      }
    },
    read: { bytes in
      var shard = TransactionShard(TransactionConfiguration(SettingSources()))
      var now = Instant.zero
      func handle(_ event: TransactionEvent) {
        var effects: [TransactionEffect] = []
        let time = TransactionTime(now: now, wallClockMs: 1_700_000_000_000, retentionClockMs: 1_700_000_000_000)
        shard.handle(event, at: time, into: &effects)
        for effect in effects {
          if case .append(let token, _, _) = effect { handle(.appendResult(token: token, .none)) }
          if case .writeMarkers(let job) = effect { ask(.markersWritten(coordinatorEpoch: job.coordinatorEpoch)) }
        }
      }
      func ask(_ action: TransactionRequest.Action) {
        var request = TransactionRequest("id", action)
        request.unusedID = ProducerID(7)
        handle(.request(token: 1, request))
      }
      var producer: ProducerIdentity { shard.record(of: "id")?.producer ?? ProducerIdentity(.none, epoch: 0) }
      var key = TransactionLogKey()
      key.transactionalId = "id"
      handle(.replay(key: key.encodedWithPrefix(TransactionLogKey.type, version: 0), value: bytes))
      handle(.loaded(LeaderEpoch(1)))
      ask(.end(isCommit: false, producer, raisesEpoch: true))
      ask(.add([TopicPartition("t", PartitionID(0))], producer, raisesEpoch: true))
      now = now + .seconds(100_000)
      handle(.timer)
      ask(.initProducer(timeoutMs: 1, current: producer))
    })
}
