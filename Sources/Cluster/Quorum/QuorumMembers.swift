import Machine
import Peers
import Primitives

/// A voter as in `controller.quorum.voters`: `id@host:port`.
package struct QuorumVoter: Equatable, Sendable {
  package var id: BrokerID
  package var host: String
  package var port: UInt16

  package init(id: BrokerID, host: String, port: UInt16) {
    self.id = id
    self.host = host
    self.port = port
  }
}

/// Who this node is in the quorum, and how it reaches the other voters.
package struct QuorumMembers {
  package let clusterID: String
  package let nodeID: BrokerID
  package let voters: [QuorumVoter]
  /// The name of the voters' listener.
  let listener: String
  private let security: PeerSecurity

  package init(clusterID: String, nodeID: BrokerID, voters: [QuorumVoter], listener: String, security: PeerSecurity) {
    self.clusterID = clusterID
    self.nodeID = nodeID
    self.voters = voters
    self.listener = listener
    self.security = security
  }

  /// A new channel to each of the other voters.
  func channels(_ clientID: String, on loop: any Loop, _ log: Logger) -> [BrokerID: PeerChannel] {
    var channels: [BrokerID: PeerChannel] = [:]
    for voter in voters where voter.id != nodeID {
      channels[voter.id] = PeerChannel(
        loop, peer: voter.id, host: voter.host, port: voter.port, clientId: clientID, security: security, log: log)
    }
    return channels
  }
}

extension [BrokerID: PeerChannel] {
  /// By peer, so that a simulation can be repeated.
  var inOrder: [PeerChannel] { values.sorted { $0.peer < $1.peer } }
}
