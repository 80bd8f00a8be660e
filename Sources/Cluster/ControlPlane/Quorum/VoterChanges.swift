import Consensus
import Controller
import Machine
import Metadata
import Peers
import Primitives
import Wire

/// Changes the voters on the active controller: for operators, and for nodes that leave or have a new address.
///
/// It acts only from timers and responses. So it never appends while the controller does, which counts offsets itself.
final class VoterChanges {
  private let quorum: QuorumNode
  private let delays: Delays
  private let checks: VoterChannels
  private let standbys: VoterChannels
  private static let pause = TimeSpan.milliseconds(10)

  /// Gets nil if this node is not the active controller any more.
  typealias Done = ((code: ErrorCode, message: String?)?) -> Void

  init(_ quorum: QuorumNode) {
    self.quorum = quorum
    delays = Delays(quorum.loop)
    checks = VoterChannels("node-\(quorum.members.nodeID)", quorum.members, on: quorum.loop, quorum.log)
    standbys = VoterChannels("node-\(quorum.members.nodeID)", quorum.members, on: quorum.loop, quorum.log)
  }

  func close() {
    checks.close()
    standbys.close()
  }

  /// Forgets the changes that wait, because they hold their connections.
  func release() {
    delays.release()
    checks.release()
    standbys.release()
  }

  /// Carries out a request that the controller has accepted.
  func begin(_ request: some VoterRequest, _ done: @escaping Done) {
    let raft = quorum.raft
    let id = BrokerID(request.voterId)
    let deadline = quorum.loop.now + request.patience * 9 / 10
    // Only a voter that has not fetched in this epoch, or has an empty disk, has no directory that is known.
    let disks = ([raft.identity] + (raft.voterProgress + raft.observerProgress).map(\.replica)).filter { $0.id == id }
    guard disks.isEmpty || disks.contains(where: ReplicaKey(id: id, directoryID: request.voterDirectoryId).matches)
    else { return done((.voterNotFound, "Node \(id) has the directory id \(disks[0].directoryID).")) }
    let timeout = min(.seconds(2), request.patience / 2)
    guard let listeners = (request as? AddRaftVoterRequest)?.listeners else {
      return callVoters(besides: id, timeout: timeout) { haveMajority in
        guard haveMajority else { return done((.invalidRequest, Self.text(.noMajority, .remove(id)))) }
        self.delays.after(.zero) { self.attempt(.remove(id), until: deadline, done) }
      }
    }
    let name = quorum.members.listener
    guard let listener = listeners.first(where: { $0.name.uppercased() == name }) else {
      return done((.invalidRequest, "The request must name the address of the listener \(name)."))
    }
    let voter = QuorumVoter(id: id, host: listener.host, port: listener.port, listener: name)
    // With a wrong address, the new voter could never be asked for its vote.
    guard let channel = checks.channel(to: voter) else { return done(nil) }
    channel.send(ApiVersionsRequest(), version: 0, timeout: timeout) { result in
      guard case .success = result else {
        return done((.requestTimedOut, "Node \(id) does not respond at \(voter.host):\(voter.port)."))
      }
      self.delays.after(.zero) { self.attempt(.add(voter), until: deadline, done) }
    }
  }

  /// Finds out whether most of the voters that would remain respond now. One that has just died still counts as in sync.
  private func callVoters(besides id: BrokerID, timeout: TimeSpan, _ done: @escaping (Bool) -> Void) {
    let voters = quorum.raft.voterAddresses
    let own = quorum.members.nodeID
    let others = voters.filter { $0.id != id && $0.id != own }.compactMap(checks.channel)
    var missing = id == own ? others.count / 2 + 1 : (others.count + 1) / 2
    var open = others.count
    guard open > 0, voters.contains(where: { $0.id == id }) else { return done(true) }
    for channel in others {
      channel.send(ApiVersionsRequest(), version: 0, timeout: timeout) { result in
        guard missing > 0 else { return }
        if case .success = result { missing -= 1 }
        open -= 1
        if missing == 0 || open == 0 { done(missing == 0) }
      }
    }
  }

  private func attempt(_ change: VoterChange, until deadline: Instant, _ done: @escaping Done) {
    let step = quorum.metadataLog.voters == nil ? .store : change
    func later(_ reason: VoterRefusal) {
      guard quorum.loop.now < deadline else { return done((.requestTimedOut, Self.text(reason, change))) }
      delays.after(Self.pause) { self.attempt(change, until: deadline, done) }
    }
    switch propose(step) {
    case .success(let end) where step == change: awaitCommit(of: end, done)
    case .success, .failure(.voters(.changeUnderWay)): later(.changeUnderWay)
    case .failure(.voters(let reason)):
      switch reason {
      case .alreadyVoter: done((.duplicateVoter, Self.text(reason, change)))
      case .notVoter: done((.voterNotFound, Self.text(reason, change)))
      case .lastVoter: done((.invalidRequest, Self.text(reason, change)))
      case .changeUnderWay, .notInSync, .noMajority: later(reason)
      }
    case .failure: done(nil)
    }
  }

  /// A leader that cannot commit resigns, so this ends.
  private func awaitCommit(of end: OffsetAndEpoch, _ done: @escaping Done) {
    guard quorum.raft.role == .leader, quorum.raft.epoch == end.epoch else { return done(nil) }
    guard quorum.raft.highWatermark < end.offset else { return done((.none, nil)) }
    delays.after(Self.pause) { self.awaitCommit(of: end, done) }
  }

  private func propose(_ change: VoterChange) -> Result<OffsetAndEpoch, ProposalRefusal> {
    var outcome = Result<OffsetAndEpoch, ProposalRefusal>.failure(.notLeader(leaderID: nil, epoch: quorum.raft.epoch))
    guard let controller = quorum.controller, controller.isActive else { return outcome }
    quorum.propose(change) { result in
      outcome = result
      if case .success(let end) = result { controller.step(.logAdvanced(to: end.offset)) }
    }
    return outcome
  }

  /// Makes the next change that the metadata calls for. Call it regularly on the active controller.
  ///
  /// - Parameter isDrained: whether a node has left all partitions, according to records that may be uncommitted.
  func upkeep(isDrained: (BrokerID) -> Bool) {
    guard quorum.image.level(of: .quorum) > 0 else { return }
    guard quorum.metadataLog.voters != nil else {
      _ = propose(.store)
      return
    }
    callMissingStandbys()
    for var voter in quorum.raft.voterAddresses {
      if isDrained(voter.id), case .success = propose(.remove(voter.id)) { return }
      guard let own = quorum.image.controllers[voter.id]?.listeners.first,
        own.host != voter.host || own.port != voter.port
      else { continue }
      voter.host = own.host
      voter.port = own.port
      if case .success = propose(.move(voter)) { return }
    }
  }

  /// Nobody else connects to a controller without a vote, and it may be the initial voter with an empty disk.
  private func callMissingStandbys() {
    let inSync = quorum.raft.nodesInSync
    let missing = quorum.image.sortedControllers.filter { node in
      !quorum.isVoter(node.id) && !inSync.contains(node.id) && quorum.image.standings[node.id] != .removed
    }
    standbys.close(except: missing.map(\.id))
    for node in missing {
      let address = node.listeners.first.map { QuorumVoter(id: node.id, host: $0.host, port: $0.port) }
      if let channel = standbys.channel(to: address) { quorum.introduceVoters(on: channel) }
    }
  }

  private static func text(_ reason: VoterRefusal, _ change: VoterChange) -> String {
    let node =
      switch change {
      case .add(let voter), .move(let voter): "Node \(voter.id)"
      case .remove(let id): "Node \(id)"
      case .store: "The node"
      }
    return switch reason {
    case .changeUnderWay: "The last change of the voters is not committed yet."
    case .alreadyVoter: "\(node) is a voter already."
    case .notVoter: "\(node) is not a voter."
    case .lastVoter: "\(node) is the only voter."
    case .notInSync: "\(node) has not caught up with the quorum's log."
    case .noMajority: "Too few of the voters would be running. Start the others first, or remove those that are lost."
    }
  }
}
