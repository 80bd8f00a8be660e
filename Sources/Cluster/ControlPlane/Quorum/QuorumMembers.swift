import Consensus
import Machine
import Peers
import Primitives

/// Who this node is in the quorum, and what its settings say about the others.
package struct QuorumMembers {
  package let clusterID: String
  package let nodeID: BrokerID
  /// The voters until the log names some. Empty if the node has only bootstrap servers.
  let voters: [QuorumVoter]
  let bootstrapServers: [QuorumVoter]
  package let isController: Bool
  /// The name of the voters' listener.
  let listener: String
  let security: PeerSecurity
  /// Whether the settings have `cluster.id`.
  package var statesClusterID = true

  package init(
    clusterID: String, nodeID: BrokerID, voters: [QuorumVoter], bootstrapServers: [QuorumVoter], isController: Bool,
    listener: String, security: PeerSecurity
  ) {
    self.clusterID = clusterID
    self.nodeID = nodeID
    self.isController = isController
    self.voters = voters
    self.bootstrapServers = bootstrapServers
    self.listener = listener
    self.security = security
  }
}

/// One channel to each controller that this node has used for some purpose.
final class VoterChannels {
  /// Called with each new channel.
  var made: ((PeerChannel) -> Void)?
  private let make: (QuorumVoter) -> PeerChannel
  private var channels: [BrokerID: PeerChannel] = [:]
  private var isClosed = false

  init(_ clientID: String, _ members: QuorumMembers, on loop: any Loop, _ log: Logger) {
    make = {
      PeerChannel(
        loop, peer: $0.id, host: $0.host, port: $0.port, clientId: clientID, security: members.security, log: log)
    }
  }

  /// Nil without an address, and after `close`.
  func channel(to voter: QuorumVoter?) -> PeerChannel? {
    guard let voter, !isClosed else { return nil }
    let known = channels[voter.id]
    if let known, known.host == voter.host, known.port == voter.port { return known }
    let channel = make(voter)
    channels[voter.id] = channel
    made?(channel)
    known?.close()
    return channel
  }

  /// Sorted by peer, so that a simulation can be repeated.
  var all: [PeerChannel] { channels.values.sorted { $0.peer < $1.peer } }

  func close(except kept: [BrokerID]) {
    for channel in all where !kept.contains(channel.peer) { channels.removeValue(forKey: channel.peer)?.close() }
  }

  func close() {
    isClosed = true
    close(except: [])
  }

  /// Forgets the channels, because their requests may hold their owner.
  func release() { (channels, isClosed) = ([:], true) }
}
