import Consensus
import Primitives

/// A future event. Nodes are identified by their index.
enum RaftHappening {
  case timer(node: Int, life: Int)
  case request(from: Int, life: Int, to: Int, RequestID, RaftRequest)
  case response(from: Int, to: Int, life: Int, RequestID, RaftResponse)
  case requestFailed(node: Int, life: Int, peer: Int, RequestID)
  case unreachable(node: Int, peer: Int)
  case disturbance(RaftDisturbance)
}

/// An event at a random time, or the end of one.
enum RaftDisturbance {
  case event(RaftDisturbanceKind)
  case restart(Int)
  case heal
}
