import Partitions
import Primitives
import Wire

/// Fetch, versions 4–18, for consumers and followers, with fetch sessions (KIP-227).
final class FetchHandler {
  private let partitions: HostedPartitions
  private let sessions: FetchSessions
  private let room = LastFetch.Room()

  init(_ partitions: HostedPartitions, _ sessions: FetchSessions) {
    self.partitions = partitions
    self.sessions = sessions
  }

  /// A request with more partitions than this is handled in several turns of the loop.
  static let manyPartitions = 2000

  func fetch(_ context: RequestContext, _ frame: UnsafeMutableRawBufferPointer, bodyStart: Int) throws {
    let request: FetchRequest = try context.decode(frame, bodyStart)
    let replica = BrokerID(context.version >= 15 ? request.replicaState.replicaId : request.replicaId)
    // Followers are exempt from quotas and connection limits, so a client must not pass for one.
    if replica.rawValue >= 0, context.access?.allowsOnCluster(.clusterAction, quietly: true) ?? true {
      context.isFollowersFetch()
    }
    let count = request.topics.reduce(0) { $0 + $1.partitions.count }
    guard count > Self.manyPartitions else { return startFetch(context, findSession(context, request, replica)) }
    // Decoding the request, finding its partitions and answering each take a turn.
    context.session.hold()
    partitions.data.loop.nextTurn("partitions of a Fetch") { [weak self] in
      guard let self else { return }
      let operation = self.findSession(context, request, replica)
      self.partitions.data.loop.nextTurn("answers of a Fetch") { [weak self] in
        self?.startFetch(context, operation)
        context.session.release()
      }
    }
  }

  /// Finds the request's session, or begins one.
  private func findSession(
    _ context: RequestContext, _ request: FetchRequest, _ replica: BrokerID
  ) -> Result<FetchOperation, ErrorCode> {
    // A client that sends another Fetch on a connection no longer waits for the last one.
    _ = context.session.waitingFetch?.tryToComplete(isLast: true)
    let isFollower = replica.rawValue >= 0
    let isSessionless = !isFollower && request.sessionId == 0 && (context.version < 7 || request.sessionEpoch == FetchEpoch.final)
    if isSessionless, let last = context.session.lastFetch?.session, last.repeats(request, version: context.version) {
      return .success(FetchOperation(context, request, kind: .repeated, session: last, replica: replica, partitions, sessions))
    }
    context.session.lastFetch = nil
    let session: FetchSession
    let kind: FetchOperation.Kind
    switch sessions.find(request, version: context.version, isFollower: isFollower, at: partitions.data.turnBegan) {
    case .refused(let code): return .failure(code)
    case .full(let new, let keeps):
      session = new
      kind = keeps ? .full : .sessionless
      if isSessionless { context.session.lastFetch = LastFetch(new, in: room) }
    case .incremental(let known):
      session = known
      kind = .incremental
    }
    return .success(
      FetchOperation(context, request, kind: kind, session: session, replica: replica, partitions, sessions))
  }

  private func startFetch(_ context: RequestContext, _ found: Result<FetchOperation, ErrorCode>) {
    switch found {
    case .failure(let code):
      var response = FetchResponse()
      response.errorCode = code.rawValue
      context.reply(response)
    case .success(let operation):
      let now = partitions.data.turnBegan
      operation.refresh(at: now)
      operation.begin(at: now)
    }
  }
}
