import Testing

@testable import Monitor

/// A group that has read all of partition 0, and has never committed in partition 1. Both end at 100.
struct UncommittedPartitionsTests {
  private var cluster = Observations()
  private var uncommitted = UncommittedPartitions()
  private var health = ClusterHealth(bootstrapServers: "127.0.0.1:9092")
  private var book = AlertBook()

  init() { cluster.ends = [100, 100, 100] }

  private mutating func pass(_ seconds: Int, member: String? = "m", committed: [Int64] = [100]) {
    var group = ClusterObservation.Group(
      name: "billing", state: member == nil ? "Empty" : "Stable", coordinator: 1, members: member == nil ? 0 : 1)
    group.positions = committed.enumerated().map { .init(topic: "user-actions", partition: Int32($0), committed: $1) }
    if let member, committed.count < 2 {
      group.uncommitted = [.init(topic: "user-actions", partition: 1): .init(member: member, client: "c")]
    }
    for _ in 0..<seconds {
      var observation = cluster.next()
      observation.groups = [group]
      let model = health.observe(uncommitted.complete(observation)).model
      _ = book.judge(model, at: model.at)
    }
  }

  private var row: GroupView? { health.group(named: "billing") }

  @Test mutating func aQuietPartitionHasAnUnknownLagAndNoAlert() {
    pass(600)
    #expect(row?.progress == .ok && row?.lag == nil && row?.unmeasuredPartitions == 1)
    #expect(row?.partitions?.map(\.lag) == [0, nil] && book.list == AlertList())
  }

  @Test mutating func anEmptyPartitionHasNoLag() {
    cluster.ends[1] = 0
    pass(1)
    #expect(row?.lag == 0 && row?.unmeasuredPartitions == nil)
  }

  @Test mutating func recordsThatArriveAreAStallWithoutAnOffset() throws {
    pass(5)
    cluster.ends[1] += 3
    pass(16)
    let alert = try #require(book.list.firing.first)
    #expect(alert.summary.contains("stalled in user-actions-1 before its first commit, at least 3 events behind"))
    #expect(!alert.action.contains("seek") && row?.stuck?.unreadOffset == nil)
    pass(6, member: nil)
    #expect(row?.progress == .stopped && row?.lag == 3)
    pass(6, committed: [100, 103])
    #expect(row?.lag == 0 && book.list.firing.isEmpty)
  }

  @Test mutating func aNewMemberMayBeginAtALaterEnd() {
    pass(5)
    cluster.ends[1] += 3
    pass(60, member: "successor")
    #expect(row?.lag == nil && book.list == AlertList())
  }

  @Test mutating func theOtherPartitionsAreStillJudged() {
    pass(16, committed: [90])
    #expect(row?.lag == 10 && book.list.firing.map(\.name) == ["GroupStalled"])
    pass(6)
    #expect(book.list.firing.isEmpty)
  }
}
