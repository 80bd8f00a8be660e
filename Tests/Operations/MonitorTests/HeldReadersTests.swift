import KafkaClient
import Testing
import Wire

@testable import Monitor

@Suite struct HeldReadersTests {
  private var cluster = Observations()
  private var health = ClusterHealth(bootstrapServers: "127.0.0.1:9092")
  private var book = AlertBook()

  private func open(in topic: String, _ owner: OpenTransaction.Owner) -> OpenTransaction {
    OpenTransaction(
      partition: TopicPartition(topic, PartitionID(2)), producerID: 7, producerEpoch: 0, firstOffset: 40, owner: owner)
  }

  private mutating func judge(_ open: [OpenTransaction]) -> (verdict: Verdict, alerts: [Alert]) {
    let model = health.observe(cluster.next { $0.transactions = open }).model
    return (model.verdict, book.judge(model, at: model.at).firing)
  }

  @Test mutating func aTransactionHasOneAlertWithTheCommandThatEndsIt() throws {
    var row = DescribeTransactionsResponse.TransactionState()
    (row.transactionalId, row.transactionState) = ("night shift", "Ongoing")
    (row.transactionStartTimeMs, row.transactionTimeoutMs) = (cluster.at - 28_000, 90_000)
    let known = TransactionDescription(row, coordinator: 1)
    let parts = ["__consumer_offsets", "posts"].map { open(in: $0, .coordinator(known)) }
    #expect(judge(parts).alerts.isEmpty)
    let (verdict, alerts) = judge(parts)
    let summary =
      "transaction night shift has been open for 30 s and holds back the readers of posts-2 at offset 40, "
      + "and those of 1 more partition"
    #expect(alerts.map(\.summary) == [summary])
    #expect(alerts.first?.action.contains("times out in 60 s") == true)
    #expect(alerts.first?.action.contains("streamsocial transactions abort 'night shift' --bootstrap-servers") == true)
    #expect(verdict.word == .healthy && verdict.sentence.contains(summary))
  }

  @Test mutating func aHangingTransactionIsReportedAtOnce() {
    let action = judge([open(in: "posts", .nobody)]).alerts.first?.action
    #expect(action?.contains("transactions abort --topic=posts --partition=2") == true)
  }

  @Test mutating func nobodyIsToldToAbortWhatACoordinatorMayKnow() {
    for _ in 0..<30 { #expect(judge([open(in: "posts", .unknown)]).alerts.isEmpty) }
    #expect(judge([open(in: "posts", .unknown)]).alerts.map { $0.action.contains("abort") } == [false])
  }

  @Test(arguments: [(Int64(0), Int64(3)), (3, 0)])
  mutating func markersAndAbortedRecordsAreNoLag(hidden: Int64, lag: Int64) {
    cluster.ends[0] = 10
    let unread = UnreadRecord(offset: 7 + hidden, timestamp: nil, isCommitted: false)
    let position = ClusterObservation.Group.Position(topic: "user-actions", partition: 0, committed: 7, unread: unread)
    var group: GroupView?
    for _ in 0..<20 {
      let observation = cluster.next { $0.groups = [.init(name: "readers", members: 1, positions: [position])] }
      group = health.observe(observation).model.groups.first
    }
    #expect(group?.lag == lag && group?.progress == (lag == 0 ? .ok : .stalled))
  }

  @Test mutating func tooFewBrokersForTransactionsAreOnlyAWarning() {
    let observation = cluster.next { $0.replicationFactors = ["transaction.state.log.replication.factor": 4] }
    let verdict = health.observe(observation).model.verdict
    #expect(verdict.word == .healthy && verdict.sentence.contains("transactions cannot work"))
  }
}
