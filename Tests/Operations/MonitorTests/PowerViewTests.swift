import KafkaClient
import Redundancy
import Testing

@testable import Monitor

@Suite struct PowerViewTests {
  private static func report(boot: String = "a", syncs: Bool = true) -> PowerReport {
    var report = PowerReport()
    report.boot = boot
    report.syncsByDefault = syncs
    return report
  }

  private func view(_ reports: [Int32: PowerReport], _ rules: [String: PowerView.SyncRule]) -> PowerView {
    var cluster = Observations()
    cluster.topics.append(TopicDescription(name: "__consumer_offsets", isInternal: true))
    var observation = cluster.next()
    observation.power = reports
    observation.syncRules = rules
    return PowerView(observation, brokers: [1, 2, 3])
  }

  private let byDefault: [String: PowerView.SyncRule] = [
    "user-actions": .init(syncs: true, isOwn: false), "__consumer_offsets": .init(syncs: true, isOwn: false),
  ]

  @Test func brokersShareAMachineOnlyIfAllReportTheSameBoot() {
    #expect(view([1: Self.report(), 2: Self.report(), 3: Self.report()], byDefault).isOneMachine == true)
    #expect(view([1: Self.report(), 2: Self.report(boot: "b")], byDefault).isOneMachine == false)
    #expect(view([1: Self.report(), 2: Self.report()], byDefault).isOneMachine == nil)
  }

  @Test func aDefaultCountsOnlyIfEveryBrokerHasIt() {
    #expect(view([1: Self.report(), 2: Self.report(), 3: Self.report()], byDefault).unsyncedTopics == [])
    let mixed = view([1: Self.report(), 2: Self.report(), 3: Self.report(syncs: false)], byDefault)
    #expect(mixed.unsyncedTopics == ["__consumer_offsets", "user-actions"])
  }

  @Test func offsetsFollowASyncingTopicOnlyOnOurBrokers() {
    let rules: [String: PowerView.SyncRule] = [
      "user-actions": .init(syncs: true, isOwn: true), "__consumer_offsets": .init(syncs: false, isOwn: false),
    ]
    let ours = Self.report(syncs: false)
    #expect(view([1: ours, 2: ours, 3: ours], rules).unsyncedTopics == [])
    #expect(view([:], rules).unsyncedTopics == ["__consumer_offsets"])
  }

  @Test func aTopicWithUncleanElectionsGetsNoPromise() {
    var rules = byDefault
    rules["user-actions"]?.allowsUncleanElection = true
    let sentence = view([1: Self.report(), 2: Self.report(), 3: Self.report()], rules).sentence
    #expect(
      sentence.hasSuffix(
        "can lose acknowledged records, because unclean.leader.election.enable is on for user-actions."))
  }

  @Test func nothingIsPromisedWithoutTheSettings() {
    let blind = view([:], [:])
    #expect(blind.unsyncedTopics == nil && blind.isOneMachine == nil && blind.sentence.isEmpty)
  }
}
