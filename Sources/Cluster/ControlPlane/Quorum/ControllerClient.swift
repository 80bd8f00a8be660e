import Controller
import Machine
import Peers
import Primitives
import Wire

/// How a broker reaches the active controller, wherever it is. It belongs to the control loop.
package final class ControllerClient {
  package let loop: any Loop
  /// Called when a controller has become active, which does not know of requests to the last one.
  package var controllerChanged: (() -> Void)?
  private let quorum: QuorumNode
  /// This node's controller, which needs no connection. Nil if the node has none.
  private let local: ControllerHost?
  /// Responses arrive in the order of the requests. So these are not the quorum's connections, which have long polls.
  private let channels: VoterChannels
  /// Only for heartbeats; see `ControllerRequest.isUrgent`.
  private let urgentChannels: VoterChannels
  /// For clients' requests, which may take long. Changes of ISRs must not wait for them.
  private let clientsChannels: VoterChannels
  /// Each may take many milliseconds, and many may arrive at once. Heartbeats must not wait for all of them.
  private let clientsRequests: PacedWork
  private let delays: Delays
  private var lastLeader: BrokerID?

  package init(_ quorum: QuorumNode, local: ControllerHost?) {
    self.quorum = quorum
    self.local = local
    loop = quorum.loop
    let members = quorum.members
    let name = "broker-\(quorum.members.nodeID)"
    channels = VoterChannels(name, members, on: loop, quorum.log)
    urgentChannels = VoterChannels("\(name)-heartbeat", members, on: loop, quorum.log)
    clientsChannels = VoterChannels("\(name)-clients", members, on: loop, quorum.log)
    clientsRequests = PacedWork(loop, "clients' requests to the controller", longest: .milliseconds(5))
    delays = Delays(loop)
    quorum.leaderElected = { [weak self] in self?.leaderElected($0) }
  }

  private var allChannels: [VoterChannels] { [channels, urgentChannels, clientsChannels] }

  package func close() { for channels in allChannels { channels.close() } }

  /// Forgets the requests that wait, because they may hold this object.
  package func release() {
    delays.release()
    clientsRequests.release()
    for channels in allChannels { channels.release() }
  }

  private func leaderElected(_ leader: BrokerID) {
    // Requests that wait for a silent controller go to the new one at once.
    if let last = lastLeader, last != leader {
      delays.after(.zero) { [weak self] in
        for channel in self?.allChannels.flatMap(\.all) ?? [] where channel.peer == last { channel.giveUp() }
      }
    }
    lastLeader = leader
    controllerChanged?()
  }

  /// Clients write to these partitions. This node's controller handles them first when a broker dies.
  package func noteBusy(_ partitions: [TopicIDPartition]) { local?.step(.busyPartitions(partitions)) }

  /// Sends a request to the active controller. If controllers change, it tries again until `timeout`. Calls `done` with
  /// nil if there is no response in time. For a client's request, that may be later; see `clientTimeout`.
  ///
  /// `version` is that of the client's request that is forwarded, or the newest. `sender` is that client.
  package func call<Request: ControllerRequest>(
    _ request: Request, version: Int16 = Request.validVersions.upperBound, from sender: Sender? = nil,
    timeout: TimeSpan, _ done: @escaping (Request.Response?) -> Void
  ) {
    attempt(request, version, from: sender, deadline: loop.now + timeout, pause: Self.shortestPause, done)
  }

  /// Clients' requests share a connection, and a timeout closes it. Then all others are sent again, although the
  /// controller may have carried them out. So each request waits at least this long, even if its client does not. A
  /// controller that does not respond for so long has lost its role.
  private static let clientTimeout = TimeSpan.seconds(10)
  private static let shortestPause = TimeSpan.milliseconds(20)
  private static let longestPause = TimeSpan.milliseconds(160)

  /// `pause` is the time before the next attempt. It doubles with each attempt, except for heartbeats, because only one
  /// of them is in flight.
  private func attempt<Request: ControllerRequest>(
    _ request: Request, _ version: Int16, from sender: Sender?, deadline: Instant, pause: TimeSpan,
    _ done: @escaping (Request.Response?) -> Void
  ) {
    guard request.sender == nil else {
      return attemptNow(request, version, from: sender, deadline: deadline, pause: pause, done)
    }
    clientsRequests.add { [weak self] in
      guard let self else { return }
      // If it has waited for too long, its client may have sent it again.
      guard self.loop.now < deadline else { return done(nil) }
      self.attemptNow(request, version, from: sender, deadline: deadline, pause: pause, done)
    }
  }

  private func attemptNow<Request: ControllerRequest>(
    _ request: Request, _ version: Int16, from sender: Sender?, deadline: Instant, pause: TimeSpan,
    _ done: @escaping (Request.Response?) -> Void
  ) {
    let finish: (Result<Request.Response, PeerFailure>) -> Void = { [weak self] result in
      guard let self else { return done(nil) }
      if case .success(let response) = result { return done(response) }
      guard self.loop.now + pause < deadline else {
        return done(result == .failure(.notController) ? request.failed(.notController) : nil)
      }
      let next = Request.isUrgent ? pause : min(pause * 2, Self.longestPause)
      self.delays.after(pause) {
        self.attempt(request, version, from: sender, deadline: deadline, pause: next, done)
      }
    }
    guard let leader = quorum.raft.leaderID else { return finish(.failure(.disconnected)) }
    if leader == quorum.members.nodeID, let local {
      local.handle(request, version: version, from: sender?.client) { response in
        finish(response.map(Result.success) ?? .failure(.notController))
      }
    } else if let channel = channel(to: leader, for: request) {
      let timeout = max(request.sender == nil ? Self.clientTimeout : .milliseconds(1), deadline - loop.now)
      if let sender {
        channel.send(request, version: version, from: sender, timeout: timeout, finish)
      } else {
        channel.send(request, version: version, timeout: timeout, finish)
      }
    } else {
      finish(.failure(.disconnected))
    }
  }

  private func channel<Request: ControllerRequest>(to leader: BrokerID, for request: Request) -> PeerChannel? {
    let fitting = Request.isUrgent ? urgentChannels : request.sender == nil ? clientsChannels : channels
    return fitting.channel(to: quorum.raft.address(of: leader))
  }

  /// Asks the leader of the quorum, and tries again until `deadline`.
  package func describeQuorum(
    _ request: DescribeQuorumRequest, version: Int16, deadline: Instant,
    _ done: @escaping (DescribeQuorumResponse) -> Void
  ) {
    let own = quorum.describe(request, version: version)
    guard own.topics.first?.partitions.first?.errorCode == ErrorCode.notLeaderOrFollower.rawValue else {
      return done(own)
    }
    let again: () -> Void = { [weak self] in
      guard let self, self.loop.now < deadline else { return done(own) }
      self.delays.after(.milliseconds(20)) { self.describeQuorum(request, version: version, deadline: deadline, done) }
    }
    guard let channel = channels.channel(to: quorum.raft.leaderID.flatMap(quorum.raft.address)) else { return again() }
    // A timeout closes the connection, which changes of ISRs use, too.
    channel.send(request, version: version, timeout: max(.seconds(1), deadline - loop.now)) { result in
      if case .success(let response) = result { done(response) } else { again() }
    }
  }
}
