import KafkaClient
import Testing

@testable import Monitor

/// A consumer group's row and its alerts, from a monitor that has just started. Each partition ends at 10,000.
struct GroupLagTests {
  private var cluster = Observations()
  private var health = ClusterHealth(bootstrapServers: "127.0.0.1:9092")
  private var book = AlertBook()
  private var logStart: Int64 = 0
  /// The timestamp of every record. Nil if none has been fetched.
  private var writtenAt: Int64?
  private var row = GroupView(name: "", progress: .unknown, since: 0)

  init() {
    cluster.ends = [10_000, 10_000, 10_000]
    writtenAt = cluster.at - 3_600_000
  }

  /// Passes seconds in which the group has these offsets. Nil while it waits for its turn.
  private mutating func pass(_ seconds: Int = 1, at committed: [Int64]?, members: Int = 1) {
    var group = ClusterObservation.Group(name: "billing", coordinator: 1, members: members)
    group.awaitsTurn = committed == nil
    group.positions = committed?.enumerated().map { partition, offset in
      let unread = writtenAt.map { UnreadRecord(offset: max(offset, logStart), timestamp: $0, isCommitted: true) }
      return .init(topic: "user-actions", partition: Int32(partition), committed: offset, unread: unread)
    }
    for _ in 0..<seconds {
      var observation = cluster.next()
      observation.groups = [group]
      observation.extents?[0].start = logStart
      let model = health.observe(observation).model
      _ = book.judge(model, at: model.at)
      row = model.groups[0]
    }
  }

  private var firing: [Alert] { book.list.firing.filter { $0.state == .firing } }

  @Test mutating func theTimeLagIsTheRecordsAgeFromTheFirstRoundOn() {
    pass(at: [10])
    #expect(row.lagMilliseconds == 3_601_000)
  }

  @Test mutating func anUnfetchedRecordHasNoAgeAndOneFromTheFutureIsNew() {
    writtenAt = nil
    pass(at: [10])
    #expect(row.lag == 9_990 && row.lagMilliseconds == nil)
    writtenAt = .max
    pass(at: [10])
    #expect(row.lagMilliseconds == 0)
  }

  @Test mutating func aMeasuredAgeStandsInForAMinuteAtMost() {
    pass(at: [10])
    writtenAt = nil
    pass(60, at: [20])
    #expect(row.lagMilliseconds == 3_601_000)
    pass(at: [20])
    #expect(row.lagMilliseconds == nil)
  }

  @Test mutating func deletedRecordsAreMissedAndNoLag() {
    logStart = 4_000
    pass(at: [10])
    #expect(row.lag == 6_000 && row.missed == 3_990)
    logStart = 10_000
    pass(90, at: [10])
    #expect(row.lag == 0 && row.lagMilliseconds == 0)
    #expect(row.missed == 9_990 && row.progress == .ok)
    #expect(firing.isEmpty)
  }

  @Test mutating func aGroupThatDiedBeforeTheMonitorStartedHasAnAlert() {
    pass(16, at: [10, 20], members: 0)
    #expect(firing.map(\.name) == ["GroupStopped"])
    #expect(firing.first?.summary.contains("in user-actions-0 at offset 10 and in 1 more partition") == true)
  }

  @Test mutating func aStallInOnePartitionIsNamedAndAgreesWithItsRow() {
    for second in Int64(0)..<20 { pass(at: [second * 500, min(second * 1_000, 5_160), second * 500]) }
    pass(5, at: [10_000, 5_160, 10_000])
    #expect(row.progress == .stalled && row.lagTrendPerSecond == 0 && row.timeToClear == nil)
    #expect(
      firing.map(\.summary) == [
        "group billing has members but is stalled in user-actions-1 at offset 5160, 4,840 events behind (60 min)"
      ])
    #expect(firing.first?.action.contains("consume user-actions --partitions 1 --offset 5160 --num 1") == true)
  }

  @Test mutating func theAlertsCommandsDecodeAndSkipTheRecordThatItNames() throws {
    var commands = LocalCommands()
    commands.schemaRegistry = "http://registry:8081"
    book = AlertBook(commands: commands)
    logStart = 6
    pass(16, at: [1])
    let action = try #require(firing.first).action
    #expect(action.contains("--offset 6 --num 1 --schema-registry http://registry:8081 "))
    #expect(action.contains("groups seek billing --topics user-actions:0 --to 7 "))
  }

  @Test mutating func aCrashLoopIsOneAlertUntilTheConsumersStayAway() {
    pass(16, at: [10])
    let began = firing.map(\.firedAt)
    for members in [0, 1, 0, 1, 0, 1] {
      pass(3, at: [10], members: members)
      #expect(book.list.firing.map(\.firedAt) == began && firing.map(\.name) == ["GroupStalled"])
      #expect(firing.first?.summary.contains("no members") == (members == 0))
    }
    for _ in 0..<10 {
      pass(at: [10], members: 0)
      #expect(book.list.firing.count == 1)
    }
    #expect(firing.map(\.name) == ["GroupStopped"])
  }

  /// Burrow's rules alone would say OK, because the lag falls at every other commit.
  @Test mutating func theRowWarnsWhileTheAlertSaysThatTheLagGrows() {
    for second in Int64(1)...50 {
      cluster.ends[0] += second % 2 == 0 ? 300 : 0
      pass(at: [second * 10])
    }
    #expect(firing.map(\.name) == ["GroupLagGrowing"] && row.progress == .warn)
  }

  @Test mutating func aGroupKeepsItsRowAndAlertBetweenItsTurns() {
    pass(at: nil)
    #expect(row.lag == nil && health.groupProgress.awaitsGroups)
    for _ in 0..<2 {
      pass(at: [10])
      pass(100, at: nil)
    }
    #expect(row.lag == 9_990 && row.progress == .stalled && !health.groupProgress.awaitsGroups)
    #expect(firing.map(\.name) == ["GroupStalled"] && book.list.history.isEmpty)
  }

  @Test mutating func aRecordThatArrivedBetweenTwoTurnsIsNoStall() {
    pass(at: [10_000])
    pass(40, at: nil)
    cluster.ends[0] += 1
    pass(at: [10_000])
    #expect(row.lag == 1 && firing.isEmpty)
  }
}
