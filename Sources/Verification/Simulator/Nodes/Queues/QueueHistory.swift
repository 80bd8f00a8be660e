import Primitives

/// What the workers of a share group did and were told, and the rules for it.
///
/// - Q1: a worker keeps its records for the time of their lock, unless its session or the leader's epoch ends.
/// - Q2: after a confirmed accept or reject, nobody gets the record, except from a leader that is deposed.
/// - Q3: in the end, a worker has accepted each record of the logs, or the record has a dead letter.
/// - Q4: workers get no record that is uncommitted, aborted or deleted, and none more often than the limit allows.
final class QueueHistory {
  struct Job: Hashable, Comparable, CustomStringConvertible {
    let partition: TopicPartition
    let offset: Offset

    var description: String { "\(partition) at \(offset)" }
    static func < (a: Job, b: Job) -> Bool { (a.partition, a.offset) < (b.partition, b.offset) }
  }

  /// What was true when a worker sent a request to a broker.
  struct Moment {
    let time: Instant
    /// The broker's process, and its epochs of the partitions.
    let life: Int
    let epochs: [TopicPartition: LeaderEpoch]
    let deletedBelow: [TopicPartition: Offset]
  }

  static let deliveryLimit: Int16 = 4
  static let lockMilliseconds: Int64 = 1000

  var counters = QueueCounters()
  private unowned let storm: NodeStorm
  private var delivered: Set<Job> = []
  /// When a worker first accepted each record, by the clients' wall clock.
  private(set) var accepted: [Job: Int64] = [:]
  /// When each record was first confirmed, and the newest leader epoch that may have confirmed it.
  private var confirmed: [Job: (time: Instant, epoch: LeaderEpoch)] = [:]
  private var invariants: NodeInvariants { storm.invariants }

  init(_ storm: NodeStorm) { self.storm = storm }

  func moment(at node: Int) -> Moment {
    let replicas = storm.cluster.nodes[node]?.replicas.map { ($0.name, $0.leaderEpoch) } ?? []
    return Moment(
      time: storm.now, life: storm.lives[node], epochs: Dictionary(replicas) { $1 },
      deletedBelow: invariants.deletedBelow)
  }

  private func newestEpoch(of partition: TopicPartition) -> LeaderEpoch {
    let id = invariants.image.topicID(partition.topic).map { TopicIDPartition($0, partition.partition) }
    return id.flatMap(invariants.image.partition)?.leaderEpoch ?? .none
  }

  func delivered(_ job: Job, count: Int16, by node: Int, askedAt asked: Moment) {
    counters.deliveries += 1
    if count > 1 { counters.redeliveries += 1 }
    delivered.insert(job)
    let epoch = asked.epochs[job.partition] ?? .none
    let says = "node \(node + 1) delivers \(job)"
    invariants.require((1...Self.deliveryLimit).contains(count), "Q4: \(says) with the count \(count)")
    invariants.require(
      job.offset < invariants.committedEnd(job.partition.topic, job.partition.partition.rawValue),
      "Q4: \(says), which is not committed")
    invariants.require(
      job.offset >= asked.deletedBelow[job.partition] ?? .zero || epoch < newestEpoch(of: job.partition),
      "Q4: \(says), which was deleted")
    guard let earlier = confirmed[job] else { return }
    invariants.require(asked.time <= earlier.time || epoch < earlier.epoch, "Q2: \(says), which was finished")
  }

  func accepts(_ job: Job) { accepted[job] = accepted[job] ?? storm.cluster.client.data.wallClock }

  func confirmed(_ job: Job, sentAt sent: Moment) {
    counters.confirmations += 1
    // Its leader has at least the epoch of that moment. With a later one, the record was not locked any more.
    if confirmed[job] == nil { confirmed[job] = (storm.now, sent.epochs[job.partition] ?? .none) }
  }

  /// A broker says that the worker does not hold a record, which it has asked for in the same session.
  func refused(in partition: TopicPartition, by node: Int, askedAt asked: Moment) {
    counters.lateAcknowledgements += 1
    let now = moment(at: node)
    // A broker's clock may be a tenth too fast.
    let mayHaveExpired = now.time - asked.time > .milliseconds(Self.lockMilliseconds * 85 / 100)
    let isSameLeader = now.life == asked.life && asked.epochs[partition] == newestEpoch(of: partition)
    invariants.require(
      mayHaveExpired || !isSameLeader || now.epochs[partition] != asked.epochs[partition],
      "Q1: node \(node + 1) has taken a lock in \(partition) away after \(now.time - asked.time)")
  }

  /// - Parameters:
  ///   - jobs: the records of the logs that the group may get.
  ///   - aborted: those that it may not.
  func judge(_ jobs: Set<Job>, aborted: Set<Job>, letters: Set<Job>) {
    counters.deadLetters = letters.count
    if let job = delivered.intersection(aborted).min() {
      invariants.broken("Q4: a worker got \(job), which was aborted")
    }
    guard let job = jobs.subtracting(accepted.keys).subtracting(letters).min() else { return }
    invariants.broken("Q3: \(job) was not accepted, and has no dead letter")
  }
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct QueueCounters: SimulationCounters {
  package var deliveries = 0
  package var redeliveries = 0
  package var confirmations = 0
  package var lateAcknowledgements = 0
  package var renewals = 0
  package var deadLetters = 0
  package var prunings = 0
  package var resets = 0
  package var restores = 0
  package var switches = 0

  package init() {}
}
