import Testing

@testable import Monitor

/// The table of `BrokerView.State`, row by row. Each story has the facts about a broker for each second, and the state
/// that must follow.
@Suite struct BrokerStateTests {
  /// The facts about broker 1 in one second.
  struct Second: Sendable {
    enum Answer: Sendable { case answers, refuses, silent, notAsked }
    var answer = Answer.answers
    var isMember = true
    var isFenced = false
    var process: String?
    var endedInOrder: Bool?
    var replicas = 3
    var inSync = 3
    var leaders = 1
    var saidFarewell = false
    var isBeginning = false
    var leaderless = 0
    var isElecting = false
    var isFresh = true
    var isStarved = false

    static let well = Second()
    static let refuses = Second(answer: .refuses)
    static let silent = Second(answer: .silent)
    static let perhapsSilent = Second(answer: .silent, isStarved: true)
    static let behind = Second(inSync: 1, leaders: 0)
    static let out = Second(isMember: false, leaders: 0)
    /// Down, and removed from the metadata.
    static let gone = Second(answer: .refuses, isMember: false, leaders: 0)

    var facts: BrokerMemory.Facts {
      var answer: ClusterObservation.Answer?
      switch self.answer {
      case .answers: answer = .init(broker: 1, answered: true)
      case .refuses: answer = .init(broker: 1, answered: false, reason: "connection refused", wasRefused: true)
      case .silent: answer = .init(broker: 1, answered: false, reason: "no answer in time")
      case .notAsked: answer = nil
      }
      return BrokerMemory.Facts(
        isMember: isMember, isFenced: isFenced, answer: answer,
        process: process.map {
          .init(broker: 1, processID: 7, state: $0, metricsURL: nil, endedInOrder: endedInOrder)
        }, replicas: replicas, inSyncReplicas: inSync, leaders: leaders, saidFarewell: saidFarewell,
        isBeginning: isBeginning, leaderless: leaderless, isElecting: isElecting,
        metadataIsFresh: isFresh, monitorWasStarved: isStarved)
    }
  }

  struct Story: Sendable, CustomTestStringConvertible {
    var name: String
    var steps: [(Second, BrokerView.State)]
    var testDescription: String { name }
  }

  static let stories: [Story] = [
    Story(name: "serves", steps: [(.well, .running), (.well, .running)]),
    Story(
      name: "silence is a failure until the next answer",
      steps: [(.well, .running), (.silent, .failed), (.silent, .failed), (.well, .running)]),
    Story(
      name: "silence is ignored twice while the monitor gets no processor time",
      steps: [
        (.well, .running), (.perhapsSilent, .running), (.perhapsSilent, .running), (.well, .running),
        (.perhapsSilent, .running), (.perhapsSilent, .running), (.perhapsSilent, .failed), (.well, .running),
      ]),
    Story(name: "refusal counts at once", steps: [(.well, .running), (.refuses, .failed), (.refuses, .failed)]),
    Story(
      name: "silence of a fenced broker counts at once",
      steps: [(.well, .running), (Second(answer: .silent, isMember: false), .failed)]),
    Story(
      name: "killed, restarted, catches up",
      steps: [
        (.well, .running), (.refuses, .failed), (.out, .starting),
        (Second(isMember: false, isFenced: true), .recovering), (.behind, .recovering),
        (Second(leaders: 0), .running),
      ]),
    Story(
      name: "fenced while it runs",
      steps: [(.well, .running), (.out, .recovering), (.out, .recovering), (.well, .running)]),
    Story(
      name: "replicas fall out of sync while it runs",
      steps: [(.well, .running), (.behind, .recovering), (.well, .running)]),
    Story(
      name: "some of its partitions have no leader",
      steps: [(.well, .running), (Second(leaders: 0, leaderless: 2), .leaderElection), (.well, .running)]),
    Story(
      name: "the quorum has no leader",
      steps: [
        (.well, .running), (Second(isElecting: true), .leaderElection),
        (.well, .running),
      ]),
    Story(
      name: "controlled shutdown",
      steps: [
        (.well, .running), (Second(leaders: 0), .running), (.refuses, .shutdown),
        (.refuses, .shutdown), (.out, .starting), (.well, .running),
      ]),
    Story(
      name: "killed after its restart, before it leads again: no controlled shutdown",
      steps: [
        (.well, .running), (.refuses, .failed), (.out, .starting), (.behind, .recovering),
        (Second(leaders: 0), .running), (.refuses, .failed),
      ]),
    Story(
      name: "leads nothing for a long time, then is killed",
      steps: [(.well, .running)] + Array(repeating: (Second(leaders: 0), .running), count: 17) + [(.refuses, .failed)]),
    Story(
      name: "reports a handover and ends between two rounds",
      steps: [
        (.well, .running), (Second(answer: .refuses, isMember: false, leaders: 0, saidFarewell: true), .shutdown),
        (.gone, .shutdown), (.out, .starting), (.well, .running),
      ]),
    Story(
      name: "hands over, and its address disappears",
      steps: [
        (.well, .running), (Second(leaders: 0), .running),
        (Second(answer: .silent, isMember: false, leaders: 0), .shutdown),
      ]),
    Story(
      name: "reports a handover before the metadata shows it",
      steps: [
        (.well, .running), (Second(saidFarewell: true), .running), (.gone, .shutdown),
      ]),
    Story(
      name: "one of its leaderships moves, then it is killed",
      steps: [(.well, .running), (Second(saidFarewell: true), .running), (.well, .running), (.gone, .failed)]),
    Story(
      name: "reports a handover but still leads: no controlled shutdown",
      steps: [(.well, .running), (Second(answer: .refuses, saidFarewell: true), .failed), (.gone, .failed)]),
    Story(
      name: "shut down, restarted, and killed before it leads again",
      steps: [
        (.well, .running), (Second(leaders: 0), .running), (.gone, .shutdown), (.out, .starting),
        (Second(leaders: 0), .running), (.gone, .failed),
      ]),
    Story(
      name: "the supervisor reports a clean shutdown",
      steps: [
        (.well, .running), (Second(answer: .refuses, process: "stopped", endedInOrder: true), .shutdown),
        (Second(answer: .refuses, process: "starting"), .starting),
      ]),
    Story(
      name: "the supervisor reports a kill during the handover",
      steps: [
        (.well, .running),
        (
          Second(
            answer: .refuses, isMember: false, process: "stopped", endedInOrder: false, leaders: 0, saidFarewell: true),
          .failed
        ),
      ]),
    Story(
      name: "first round after a clean shutdown",
      steps: [(Second(answer: .refuses, isMember: false, process: "stopped", endedInOrder: true), .shutdown)]),
    Story(
      name: "the supervisor reports a pause",
      steps: [(.well, .running), (Second(answer: .silent, process: "paused"), .failed), (.well, .running)]),
    Story(
      name: "paused without a supervisor", steps: [(.well, .running), (.silent, .failed), (.silent, .failed)]),
    Story(
      name: "first start",
      steps: [
        (Second(answer: .refuses, isMember: false, process: "starting"), .starting),
        (Second(answer: .refuses, isMember: false, process: "running"), .starting), (.out, .starting),
        (.well, .running),
      ]),
    Story(
      name: "restarted, while the metadata is about its previous run",
      steps: [
        (.well, .running), (.refuses, .failed), (Second(answer: .refuses, isBeginning: true), .starting),
        (Second(isBeginning: true), .recovering), (.well, .running),
      ]),
    Story(
      name: "first round while it waits for a quorum",
      steps: [(Second(answer: .refuses, isMember: false, process: "running", isBeginning: true), .starting)]),
    Story(
      name: "killed and restarted within a second",
      steps: [(.well, .running), (Second(answer: .refuses, isBeginning: true), .failed), (Second(isBeginning: true), .recovering)]),
    Story(
      name: "its process has ended, but the connection is only silent",
      steps: [(.well, .running), (Second(answer: .silent, process: "stopped"), .failed)]),
    Story(name: "never seen and silent", steps: [(Second(answer: .silent, isMember: false), .failed)]),
    Story(name: "never asked", steps: [(Second(answer: .notAsked), .unknown)]),
    Story(
      name: "answers, but its membership is unknown: keeps its state",
      steps: [(.well, .running), (.refuses, .failed), (Second(isFresh: false), .failed)]),
  ]

  @Test(arguments: stories) func storyShowsItsStates(_ story: Story) {
    var memory = BrokerMemory(id: 1, at: 0)
    for (number, step) in story.steps.enumerated() {
      memory.observe(step.0.facts, at: Int64(number + 1) * 1000)
      #expect(memory.view.state == step.1, "second \(number + 1): \(memory.view.transition)")
      #expect(memory.view.history.first?.state ?? .unknown == memory.view.state)
    }
  }

  @Test func everyStateIsReachedByAStory() {
    let reached = Set(Self.stories.flatMap { $0.steps.map(\.1) })
    #expect(reached == Set(BrokerView.State.allCases))
  }

  @Test func statesHaveAStartAndALimitedHistory() {
    var memory = BrokerMemory(id: 1, at: 0)
    for second in 1...100 {
      memory.observe((second % 2 == 0 ? Second.refuses : .well).facts, at: Int64(second) * 1000)
    }
    #expect(memory.view.stateSince == 100_000)
    #expect(memory.view.history.count == BrokerMemory.historyMax)
    memory.observe(Second.refuses.facts, at: 101_000)
    #expect(memory.view.stateSince == 100_000)
    #expect(memory.view.lastSeen == 99_000)
    #expect(memory.view.wasSeenToBegin)
  }

  /// The first round cannot know when a state began.
  @Test func firstStateBeganEarlier() {
    var memory = BrokerMemory(id: 1, at: 0)
    memory.observe(Second.refuses.facts, at: 1000)
    #expect(memory.view.state == .failed && !memory.view.wasSeenToBegin)
    memory.observe(Second.well.facts, at: 2000)
    #expect(memory.view.wasSeenToBegin)
  }
}
