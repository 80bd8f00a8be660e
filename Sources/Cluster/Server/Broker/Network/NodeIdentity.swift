import Machine
import NodeConfiguration
import Primitives
import Security
import Wire

extension NodeNames {
  /// The node's id. Nil if this is not a node.
  func node(of principal: Principal) -> Int32? { principal.forms.compactMap { node(named: $0.description) }.first }

  private func node(named name: String) -> Int32? {
    guard name.hasPrefix(beginning), name.hasSuffix(end), name.count > beginning.count + end.count else { return nil }
    let digits = name.dropFirst(beginning.count).dropLast(end.count)
    // Each node has exactly one name, so `+1` and `01` are invalid.
    return Int32(digits).flatMap { "\($0)" == digits ? $0 : nil }
  }

  /// Throws if a request claims to come from a node that its sender is not.
  ///
  /// Some of these requests may name no node. On the clients' listeners they come from consumers. On the controllers'
  /// port only nodes may send them.
  func check(
    _ request: any NodeRequest, of principal: Principal, onControllersPort: Bool
  ) throws(ForeignNode) {
    let sender = node(of: principal)
    for claimed in request.claimedNodes where claimed >= 0 ? claimed != sender : onControllersPort && sender == nil {
      throw ForeignNode(principal: principal, claimed: claimed)
    }
  }
}

struct ForeignNode: Error, CustomStringConvertible {
  let principal: Principal
  let claimed: Int32

  var description: String {
    claimed >= 0
      ? "\(principal) claims to be node \(claimed)" : "\(principal) is not a node, but sends a node's request"
  }
}

/// A request that nodes send, and that names its sender.
protocol NodeRequest {
  /// The nodes that the request claims to come from. Negative for none.
  var claimedNodes: [Int32] { get }
}

extension FetchRequest: NodeRequest {
  /// Each version uses one of these fields, and the other one has its default.
  var claimedNodes: [Int32] { [max(replicaId, replicaState.replicaId)] }
}
extension ListOffsetsRequest: NodeRequest { var claimedNodes: [Int32] { [replicaId] } }
extension OffsetForLeaderEpochRequest: NodeRequest { var claimedNodes: [Int32] { [replicaId] } }
extension FetchSnapshotRequest: NodeRequest { var claimedNodes: [Int32] { [replicaId] } }
extension AlterPartitionRequest: NodeRequest { var claimedNodes: [Int32] { [brokerId] } }
extension BrokerRegistrationRequest: NodeRequest { var claimedNodes: [Int32] { [brokerId] } }
extension BrokerHeartbeatRequest: NodeRequest { var claimedNodes: [Int32] { [brokerId] } }
extension AllocateProducerIdsRequest: NodeRequest { var claimedNodes: [Int32] { [brokerId] } }
/// It names no node, but only nodes forward other clients' requests.
extension EnvelopeRequest: NodeRequest { var claimedNodes: [Int32] { [-1] } }
extension ControllerRegistrationRequest: NodeRequest { var claimedNodes: [Int32] { [controllerId] } }
extension VoteRequest: NodeRequest {
  var claimedNodes: [Int32] { topics.flatMap { $0.partitions.map(\.replicaId) } }
}
extension BeginQuorumEpochRequest: NodeRequest {
  var claimedNodes: [Int32] { topics.flatMap { $0.partitions.map(\.leaderId) } }
}
extension EndQuorumEpochRequest: NodeRequest {
  var claimedNodes: [Int32] { topics.flatMap { $0.partitions.map(\.leaderId) } }
}
