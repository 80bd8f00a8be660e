import Redundancy
import Testing

@testable import Monitor

/// Share groups in the model, the alerts and `status`. Each partition of the topic ends at 100.
struct ShareGroupTests {
  private var cluster = Observations()
  private var health = ClusterHealth(bootstrapServers: "127.0.0.1:9092")
  private var book = AlertBook()

  init() { cluster.ends = [100, 100, 100] }

  /// One round. `positions` has a start and a lag for each of the first partitions.
  @discardableResult private mutating func look(
    _ positions: [(start: Int64?, lag: Int64?)], members: Int = 1, logStart: Int64 = 0,
    workingOn topic: String = "user-actions",
    reports: [Int32: [ShareReport]]? = nil
  ) -> ClusterModel {
    var group = ClusterObservation.Group(name: "jobs", state: "Stable", coordinator: 1, members: members, type: "share")
    group.clients = ["m1": "resizer"]
    group.assignedTopics = members > 0 ? [topic] : []
    group.positions = []
    for (index, one) in zip(Int32(0)..., positions) {
      if let start = one.start {
        group.positions?.append(.init(topic: "user-actions", partition: index, committed: start, lag: one.lag))
      } else {
        group.partitionsWithoutStart.append(.init(topic: "user-actions", partition: index))
      }
    }
    let observation = cluster.next {
      $0.groups = [group]
      $0.shares = reports
      $0.extents?[0].start = logStart
    }
    let model = health.observe(observation).model
    _ = book.judge(model, at: model.at)
    return model
  }

  private var firing: [String] { book.list.firing.filter { $0.state == .firing }.map(\.name) }

  private func table(_ model: ClusterModel) -> [[String]] {
    let text = GrowthTable.shareGroups(model, most: 5)?.text ?? ""
    return text.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
  }

  @Test mutating func theLagLeavesOutFinishedRecordsAboveTheStart() {
    #expect(look([(10, 3), (100, 0)]).groups.first?.lag == 3)
  }

  @Test mutating func anUnknownLagIsNotZero() {
    #expect(table(look([(100, 0), (100, nil)])).last == ["jobs", "1", "?"])
    #expect(look([(100, 0), (nil, nil)]).groups.first?.lag == nil)
    // Nothing can wait in an empty partition.
    #expect(look([(nil, nil), (100, 0)], logStart: 100).groups.first?.lag == 0)
  }

  @Test mutating func aSlowRecordAtTheStartIsNoStallWhileOthersAreFinished() {
    for second in 0..<90 { look([(10, Int64(90 - second))]) }
    #expect(firing.isEmpty)
    for _ in 0..<55 { look([(10, 1)]) }
    #expect(firing.isEmpty)
    for _ in 0..<10 { look([(10, 1)]) }
    #expect(firing == ["GroupStalled"])
  }

  @Test mutating func aStartBelowTheLogAlertsOnlyWithoutWorkers() {
    look([(10, 90)], logStart: 40)
    #expect(firing.isEmpty)
    look([(10, 90)], members: 0, logStart: 40)
    #expect(firing == ["RecordsDeletedUnfinished"])
    #expect(book.list.firing.first?.summary.contains("up to 30 records") == true)
    look([(40, 60)], members: 0, logStart: 40)
    #expect(firing.isEmpty)
  }

  @Test mutating func aWorkerOfAnotherTopicHidesNoLoss() {
    look([(10, 90)], logStart: 40, workingOn: "mails")
    #expect(firing == ["RecordsDeletedUnfinished"])
  }

  @Test mutating func theLeadersFiguresAreSummedAndAFullWindowIsNoAlert() {
    var window = ShareReport.FullWindow()
    window.topic = "user-actions"
    window.member = "m1"
    var first = ShareReport()
    first.group = "jobs"
    first.redeliveries = 4
    first.rejected = 3
    first.givenUp = 1
    first.deadLetters = 1
    var second = first
    second.fullWindows = [window]
    let model = look([(10, 3)], reports: [1: [first], 2: [second], 3: []])
    #expect(
      table(model).last?.joined(separator: " ")
        == "jobs 1 3 8 6 2 2 0 ? full window: user-actions-0 held by resizer (m1)")
    #expect(firing.isEmpty && model.verdict.word == .healthy)
  }
}
