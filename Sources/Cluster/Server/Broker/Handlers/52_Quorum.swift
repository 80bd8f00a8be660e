import Consensus
import Quorum
import Wire

/// Requests between the quorum's voters: Vote (52) 0–2, BeginQuorumEpoch (53) 0–1, EndQuorumEpoch (54) 0–1, Fetch (1)
/// 4–18 and FetchSnapshot (59) 0–1 of `__cluster_metadata`.
final class QuorumHandler {
  let quorum: QuorumNode

  init(_ quorum: QuorumNode) { self.quorum = quorum }

  func vote(_ context: RequestContext, _ request: Wire.VoteRequest) {
    ask(context, QuorumWire.core(request).map(RaftRequest.vote)) {
      if case .vote(let response) = $0 { QuorumWire.wire(response) } else { nil }
    }
  }

  func beginQuorumEpoch(_ context: RequestContext, _ request: Wire.BeginQuorumEpochRequest) {
    ask(context, QuorumWire.core(request).map(RaftRequest.beginQuorumEpoch)) {
      if case .beginQuorumEpoch(let response) = $0 { QuorumWire.wireBegin(response) } else { nil }
    }
  }

  func endQuorumEpoch(_ context: RequestContext, _ request: Wire.EndQuorumEpochRequest) {
    ask(context, QuorumWire.core(request).map(RaftRequest.endQuorumEpoch)) {
      if case .endQuorumEpoch(let response) = $0 { QuorumWire.wireEnd(response) } else { nil }
    }
  }

  func fetch(_ context: RequestContext, _ frame: UnsafeMutableRawBufferPointer, bodyStart: Int) throws {
    let request: Wire.FetchRequest = try context.decode(frame, bodyStart)
    if let access = context.access, !access.allowsOnCluster(.clusterAction) {
      return context.reply(Wire.FetchResponse(.clusterAuthorizationFailed))
    }
    context.isFollowersFetch()
    guard quorum.admitsCall(request) else {
      return context.session.end("it names voters that this node does not know, so there may be two clusters with one id")
    }
    ask(context, QuorumWire.core(request).map(RaftRequest.fetch)) {
      if case .fetch(let response) = $0 { QuorumWire.wire(response) } else { nil }
    }
  }

  func fetchSnapshot(_ context: RequestContext, _ request: Wire.FetchSnapshotRequest) {
    ask(context, QuorumWire.core(request).map(RaftRequest.fetchSnapshot)) {
      if case .fetchSnapshot(let response) = $0 { QuorumWire.wire(response) } else { nil }
    }
  }

  func describeQuorum(_ context: RequestContext, _ request: DescribeQuorumRequest) {
    context.reply(quorum.describe(request, version: context.version))
  }

  private func ask<Response: ResponseMessage>(
    _ context: RequestContext, _ request: RaftRequest?, _ answer: @escaping (RaftResponse) -> Response?
  ) {
    context.session.isOnTrial = false
    guard let request else {
      return context.session.end("\(context.api.name) names no partition of the quorum")
    }
    quorum.request(request) { response in
      if let wire = answer(response) { context.reply(wire) }
    }
  }
}
