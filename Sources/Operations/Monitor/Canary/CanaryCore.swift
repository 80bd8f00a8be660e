import KafkaClient
import Primitives

/// Decides what the canary writes and reads, and where, and evaluates the results. Pure: no clock, no I/O.
///
/// Every broker has a lane: the partition of the canary's topic that prefers this broker. A lane starts a round in each
/// interval. Its states:
///
/// | from | to | when |
/// |---|---|---|
/// | resting | writing | the interval is over: sends a record to the partition's leader |
/// | writing | reading | the record was acknowledged (acks=all) |
/// | writing, reading | waiting | an error, or the connection broke: retries the step after a pause |
/// | writing, reading | waiting | another broker leads now: gives up the request to the old leader |
/// | waiting | writing, reading | the pause is over: asks the leader, or the next replica if the leader has just failed |
/// | reading | resting | the record came back unchanged: the round is complete |
/// | any | resting | the round took longer than `requestTimeout`: it has failed |
///
/// So a round measures what a client with retries experiences, from the first try to the acknowledgement, including a
/// change of leader. Each error is still known by its name. A round that used another broker says nothing about its
/// own.
struct CanaryCore: Sendable {
  enum Event: Sendable {
    case metadata(ClusterState)
    /// What the controller's report says. Without a report, there is no balancer.
    case nodes(leaving: Set<Int32>, hasBalancer: Bool)
    case tick
    case wrote(Attempt, Result<Int64, CanaryError>)
    case read(Attempt, CanaryError?)
    /// An administration request ended. The metadata will show whether it worked.
    case administered
    case pinned
  }

  enum Effect: Sendable, Equatable {
    case write(Attempt)
    case read(Attempt, offset: Int64)
    /// Stop waiting for this attempt, and close its connection.
    case abandon(Attempt)
    /// A broker's test event is late. Show this now, without waiting for the next round.
    case tell
    case create(assignments: [[Int32]], via: Int32)
    case grow(to: Int, assignments: [[Int32]], via: Int32)
    case electPreferred(partitions: [Int32], via: Int32)
    /// Tell the balancer to leave the topic alone.
    case pin(via: Int32)
    /// New replicas by partition.
    case reassign([Int32: [Int32]], via: Int32)
  }

  /// One request of a lane. Answers to earlier requests are ignored.
  struct Attempt: Sendable, Hashable {
    var lane: Int32
    var number: Int
    var partition: Int32
    var target: Int32
    /// The value that is written and must be read back.
    var token: Int64
  }

  struct Lane: Sendable {
    var broker: Int32
    var partition: Int32
    var replicas: [Int32]
    var leader: Int32
    var round: Round?
    var next: Instant
    var lastRound: Outcome?
    /// The delay was reported, and no test event has succeeded since.
    var isKnownLate = false
  }

  enum Step: Sendable, Equatable {
    case write
    case read(offset: Int64)
  }

  struct Round: Sendable {
    var began: Instant
    var beganAt: Int64
    var token: Int64
    var step = Step.write
    /// The open request. Nil while waiting.
    var attempt: Attempt?
    var retryAt = Instant.zero
    /// How many brokers have failed in this step.
    var tries = 0
    /// Whether a broker other than the lane's own was asked.
    var wentElsewhere = false
    var acknowledged: TimeSpan?
    var lastError: CanaryError?
  }

  struct Outcome: Sendable {
    var ended: Instant
    var at: Int64
    var produce: TimeSpan?
    var endToEnd: TimeSpan?
    var throughOwnBroker: Bool
    var error: CanaryError?
  }

  struct Sample: Sendable {
    var broker: Int32
    var ended: Instant
    var produce: TimeSpan
    var endToEnd: TimeSpan
  }

  /// The pause before a failed step is retried.
  static let pause = TimeSpan.milliseconds(100)
  /// How long the set of brokers must be stable before the topic is created or extended. If it were created while a
  /// cluster starts, it would permanently have too few replicas.
  static let settling = TimeSpan.seconds(3)
  /// The same with fewer than three brokers, which is the number of replicas.
  static let settlingOfFew = TimeSpan.seconds(10)
  /// The pause between two administration requests for the same thing.
  static let administrationInterval = TimeSpan.seconds(5)
  /// The same for requests that the canary can do without, and that it may have no right to make.
  static let repairInterval = TimeSpan.seconds(60)
  /// The period for medians and for the slowest write.
  static let window = TimeSpan.seconds(10)
  /// The period for the 99th percentile, because ten seconds have too few events for it.
  static let longWindow = TimeSpan.seconds(300)

  let settings: CanarySettings
  /// By broker.
  var lanes: [Int32: Lane] = [:]
  /// A failed round counts with the time that it lasted.
  var samples: [Sample] = []
  /// The brokers that may get replicas. Their racks take turns.
  var brokers: [Int32] = []
  var racks: [Int32: String] = [:]
  var leaving: Set<Int32> = []
  var hasBalancer = false
  var topicID: TopicID?
  /// The earliest times for these requests.
  var (pinAt, reassignAt) = (Instant.zero, Instant.zero)
  var brokersSince = Instant.zero
  var administeredAt: Instant?
  var administrations = 0
  private var attemptsMade = 0

  init(settings: CanarySettings) { self.settings = settings }

  /// `wall`: milliseconds since 1970, for times that are shown.
  mutating func handle(_ event: Event, at now: Instant, wall: Int64, into effects: inout [Effect]) {
    switch event {
    case .metadata(let metadata): learn(metadata, at: now, into: &effects)
    case .tick: for id in lanes.keys.sorted() { tick(id, at: now, wall: wall, into: &effects) }
    case .wrote(let attempt, let result): wrote(attempt, result, at: now, wall: wall, into: &effects)
    case .read(let attempt, let error): read(attempt, error, at: now, wall: wall, into: &effects)
    case .nodes(let leaving, let hasBalancer): (self.leaving, self.hasBalancer) = (leaving, hasBalancer)
    case .administered: break
    case .pinned: pinAt = .distantFuture
    }
    // The oldest come first.
    if let first = samples.first, now - first.ended > Self.longWindow {
      samples.removeAll { now - $0.ended > Self.longWindow }
    }
  }

  // MARK: - Rounds

  /// The time between two rounds of a lane that works. Milliseconds.
  var interval: Int64 { settings.interval * Int64(Pace(brokers: brokers.count).stride) }

  private mutating func tick(_ id: Int32, at now: Instant, wall: Int64, into effects: inout [Effect]) {
    guard var lane = lanes[id] else { return }
    defer { lanes[id] = lane }
    guard let round = lane.round else {
      guard now >= lane.next else { return }
      lane.round = Round(began: now, beganAt: wall, token: wall &* 1_000 &+ Int64(id))
      lane.next = lane.next + .milliseconds(interval)
      // Skip missed rounds.
      if lane.next <= now { lane.next = now + .milliseconds(interval) }
      return start(&lane, at: now, into: &effects)
    }
    if now - round.began >= .milliseconds(settings.requestTimeout) {
      if let attempt = round.attempt { effects.append(.abandon(attempt)) }
      return end(&lane, error: round.lastError ?? .noAnswer, at: now, wall: wall)
    }
    if now - round.began > .milliseconds(settings.patience), !lane.isKnownLate {
      lane.isKnownLate = true
      effects.append(.tell)
    }
    if round.attempt == nil, now >= round.retryAt { start(&lane, at: now, into: &effects) }
  }

  private mutating func start(_ lane: inout Lane, at now: Instant, into effects: inout [Effect]) {
    guard var round = lane.round else { return }
    attemptsMade += 1
    let target = target(of: lane, tries: round.tries)
    let attempt = Attempt(
      lane: lane.broker, number: attemptsMade, partition: lane.partition, target: target, token: round.token)
    round.attempt = attempt
    if target != lane.broker { round.wentElsewhere = true }
    lane.round = round
    switch round.step {
    case .write: effects.append(.write(attempt))
    case .read(let offset): effects.append(.read(attempt, offset: offset))
    }
  }

  /// First the leader from the metadata, then every replica in turn, because one of them leads or soon will.
  private func target(of lane: Lane, tries: Int) -> Int32 {
    let leader = lane.leader >= 0 ? lane.leader : lane.broker
    let order = [leader] + lane.replicas.filter { $0 != leader }
    return order[tries % order.count]
  }

  private mutating func wrote(
    _ attempt: Attempt, _ result: Result<Int64, CanaryError>, at now: Instant, wall: Int64,
    into effects: inout [Effect]
  ) {
    guard var lane = lanes[attempt.lane], lane.round?.attempt == attempt else { return }
    defer { lanes[attempt.lane] = lane }
    switch result {
    case .success(let offset):
      if let began = lane.round?.began { lane.round?.acknowledged = now - began }
      lane.round?.step = .read(offset: offset)
      lane.round?.tries = 0
      lane.leader = attempt.target
      start(&lane, at: now, into: &effects)
    case .failure(let error): wait(&lane, error, at: now)
    }
  }

  private mutating func read(
    _ attempt: Attempt, _ error: CanaryError?, at now: Instant, wall: Int64, into effects: inout [Effect]
  ) {
    guard var lane = lanes[attempt.lane], lane.round?.attempt == attempt else { return }
    defer { lanes[attempt.lane] = lane }
    if let error { wait(&lane, error, at: now) } else { end(&lane, error: nil, at: now, wall: wall) }
  }

  private func wait(_ lane: inout Lane, _ error: CanaryError, at now: Instant) {
    lane.round?.attempt = nil
    // While we search for the leader, keep the original error.
    if error != .notLeader || lane.round?.lastError == nil { lane.round?.lastError = error }
    if error.meansElsewhere { lane.round?.tries += 1 }
    lane.round?.retryAt = now + Self.pause
  }

  private mutating func end(_ lane: inout Lane, error: CanaryError?, at now: Instant, wall: Int64) {
    guard let round = lane.round else { return }
    let took = now - round.began
    samples.append(Sample(broker: lane.broker, ended: now, produce: round.acknowledged ?? took, endToEnd: took))
    lane.lastRound = Outcome(
      ended: now, at: wall, produce: round.acknowledged, endToEnd: error == nil ? took : nil,
      throughOwnBroker: !round.wentElsewhere, error: error)
    if error == nil { lane.isKnownLate = false }
    // Otherwise one late event in a large cluster would look like a failure that lasts.
    if error != nil || took > .milliseconds(settings.patience), interval > settings.interval { lane.next = now }
    lane.round = nil
  }
}

/// The error of a step: the name of Kafka's error code, or the error of the connection.
struct CanaryError: Error, Sendable, Equatable, CustomStringConvertible {
  var description: String
  /// Whether to try another broker, because this one is unreachable or does not lead.
  var meansElsewhere = false
  /// Nil if the error is not the broker's.
  var code: ErrorCode?

  static let notLeader = CanaryError(
    description: ErrorCode.notLeaderOrFollower.name, meansElsewhere: true, code: .notLeaderOrFollower)
  static let noAnswer = CanaryError(description: "no answer")
  /// The record that was read is not the one that was written.
  static let mismatch = CanaryError(description: "read a wrong record")
}
