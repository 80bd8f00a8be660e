import Machine
import Metadata
import Partitions
import Primitives

/// Delays responses that would name a leader that was just lost; see `LostLeaders`.
final class LeaderAnswers: LeaderWatcher {
  private let loop: any Loop
  private let cluster: ClusterView
  private let deadlines: DeadlineQueue
  private var lostLeaders = LostLeaders()

  init(_ data: DataLoop) { (loop, cluster, deadlines) = (data.loop, data.cluster, data.deadlines) }

  func lostConnection(to broker: BrokerID) {
    guard let registration = cluster.image.broker(broker),
      let until = lostLeaders.lost(broker, epoch: registration.epoch, at: loop.now)
    else { return }
    deadlines.add(until) { [weak self] in self?.releaseHeld() }
  }

  func connected(to broker: BrokerID) {
    if lostLeaders.isBack(broker) { releaseHeld() }
  }

  func metadataChanged() { releaseHeld() }

  /// Continues all held responses. Each checks again whether it has to wait.
  private func releaseHeld() {
    for answer in lostLeaders.takeHeld() { answer() }
  }

  /// Runs `answer`, which tells a client who leads. If the client was last told more than a second ago, it waits a
  /// moment.
  ///
  /// Such a client may just have lost its broker. When a process ends, its newest connections are closed first, and
  /// those of other brokers are older. So clients may notice a crash some milliseconds before the brokers do. Clients
  /// that ask more often than once a second learn of the election soon anyway, so they do not wait.
  func tell(_ context: RequestContext, _ answer: @escaping () -> Void) {
    let session = context.session
    guard let last = session.lastTold, loop.now - last >= .seconds(1) else {
      session.lastTold = loop.now
      return answer()
    }
    deadlines.add(loop.now + Self.grace) { [weak self] in
      session.lastTold = self?.loop.now
      answer()
    }
  }

  private static let grace = TimeSpan.milliseconds(5)

  /// Holds `answer` while it would name a leader of `topics` that was just lost. Returns whether it is held.
  ///
  /// Not for responses about all topics: people and monitors want those at once.
  func holdIfLeaderIsLost(_ topics: some Sequence<TopicRegistration>, _ answer: @escaping () -> Void) -> Bool {
    guard lostLeaders.isAnyLost else { return false }
    let moment = loop.now
    let mustWait = topics.contains { topic in topic.partitions.contains { isLost($0.leader, at: moment) } }
    if mustWait { lostLeaders.hold(answer) }
    return mustWait
  }

  /// The same for one partition's leader.
  func holdIfLeaderIsLost(_ leader: BrokerID, _ answer: @escaping () -> Void) -> Bool {
    guard lostLeaders.isAnyLost, isLost(leader, at: loop.now) else { return false }
    lostLeaders.hold(answer)
    return true
  }

  /// Forgets the responses, because they hold their connections.
  func release() { lostLeaders = LostLeaders() }

  /// Fenced leaders count, too. With very many partitions, some get their new leader a little after the fencing.
  private func isLost(_ leader: BrokerID, at moment: Instant) -> Bool {
    guard let registration = cluster.image.broker(leader) else { return false }
    return lostLeaders.holds(leader, epoch: registration.epoch, at: moment)
  }
}
