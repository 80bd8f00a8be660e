import Testing

@testable import Monitor

/// Alerts and silences across a restart of the monitor.
struct AlertRestartTests {
  private var run = Run()
  private var announced: [String] = []

  private mutating func pass(
    _ seconds: Int, cluster: String? = "c", hasAllGroups: Bool = true, _ change: (inout ClusterModel) -> Void = { _ in }
  ) {
    for _ in 0..<seconds {
      var model = Models.healthy(at: run.now)
      model.clusterID = cluster
      change(&model)
      _ = run.book.judge(model, hasAllGroups: hasAllGroups, at: run.now)
      announced += run.book.changes.map { "\($0.name) \($0.state)" }
      run.now += 1_000
    }
  }

  private mutating func restart() throws {
    let saved = try #require(SavedAlerts(text: run.book.saved.text))
    run.book = AlertBook()
    run.book.resume(from: saved)
    announced = []
  }

  private static func stall(_ model: inout ClusterModel) { model.groups[0].progress = .stalled }

  private static func cutOff(_ model: inout ClusterModel) {
    model.verdict.word = .unknown
    model.groups = []
  }

  @Test mutating func anAlertKeepsItsStartAcknowledgementAndSilence() throws {
    pass(1, Self.stall)
    _ = run.book.acknowledge(id: "a1", by: "ann", at: run.now)
    run.book.silence(named: "GroupStalled", until: run.now + 600_000)
    let before = run.book.list.firing
    try restart()
    pass(100, hasAllGroups: false) { $0.groups = [] }
    pass(15) { $0.groups[0].lag = 5 }
    #expect(run.book.list.firing == before && before.first?.acknowledgedBy == "ann")
    pass(1, Self.stall)
    #expect(run.book.list.firing == before && announced.isEmpty)
    pass(600, Self.stall)
    #expect(announced == ["GroupStalled firing"])
  }

  @Test mutating func anAlertWhoseCauseIsGoneClears() throws {
    pass(1, AlertBookTests.down)
    try restart()
    pass(12)
    #expect(announced == ["BrokerDown cleared"])
    pass(1, Self.stall)
    #expect(run.book.list.firing.map(\.id) == ["a2"])
  }

  @Test mutating func aShareGroupHasTimeToStallAgain() throws {
    pass(1, Self.stall)
    try restart()
    pass(60) { ($0.groups[0].type, $0.groups[0].lag) = ("share", 5) }
    #expect(run.named("GroupStalled")?.state == .firing)
  }

  @Test mutating func aStallBeforeTheFirstCommitLastsUntilItsPartitionIsMeasured() throws {
    pass(1) {
      Self.stall(&$0)
      $0.groups[0].stuck = .init(topic: "t", partition: 1, progress: .stalled)
    }
    try restart()
    pass(300) { $0.groups[0].unmeasuredPartitions = 1 }
    #expect(announced.isEmpty)
    pass(30)
    #expect(announced == ["GroupStalled cleared"])
  }

  @Test mutating func aClusterThatIsStillUnreachableIsNotAnnouncedAgain() throws {
    pass(1, Self.cutOff)
    try restart()
    pass(60, cluster: nil, Self.cutOff)
    #expect(run.named("ClusterUnreachable") != nil && announced.isEmpty && run.book.saved.clusterID == "c")
  }

  @Test mutating func anotherClustersAlertsAndSilencesAreDropped() throws {
    pass(1, Self.stall)
    run.book.silence(named: "BrokerDown", until: run.now + 600_000)
    try restart()
    pass(1, cluster: nil)
    pass(60, cluster: "other")
    #expect(announced.isEmpty && run.book.saved.essence == SavedAlerts())
  }

  @Test mutating func newFiguresAreNoReasonToWrite() {
    pass(1) { $0.partitions.underReplicated = 5 }
    let first = run.book.saved
    pass(1) { $0.partitions.underReplicated = 6 }
    #expect(run.book.saved != first && run.book.saved.essence == first.essence)
  }

  @Test mutating func damagedTextIsIgnored() {
    pass(1, Self.stall)
    let text = run.book.saved.text
    for damaged in ["", "[]", String(text.dropLast(5))] { #expect(SavedAlerts(text: damaged) == nil) }
    #expect(SavedAlerts(text: text.replacing("\(Models.start)", with: "\(Int64.min)"))?.entries == [])
  }
}
