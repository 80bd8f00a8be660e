import Primitives
import Wire

/// Sends a client's requests to the right broker, and again after errors that Kafka's clients retry.
final class TransactionClient {
  enum Target: Hashable {
    case transaction(String)
    case group
    case leader(TopicPartition)
  }

  let clients: SimulatedClients
  /// Whether a request has failed, or may still arrive. The owner resets it.
  var isInDoubt = false
  private let channels: ClientChannels
  /// Late requests must not wait behind others.
  private let otherChannels: ClientChannels
  private var coordinators: [Target: Int] = [:]

  private static let retriable: Set<ErrorCode> = [
    .coordinatorLoadInProgress, .coordinatorNotAvailable, .notCoordinator, .concurrentTransactions,
    .notLeaderOrFollower, .unknownTopicOrPartition, .notEnoughReplicas, .notEnoughReplicasAfterAppend, .requestTimedOut,
    .kafkaStorageError, .unstableOffsetCommit, .offsetNotAvailable, .offsetOutOfRange,
  ]

  init(_ clients: SimulatedClients) {
    self.clients = clients
    channels = ClientChannels(clients.cluster, clientID: "unlimited")
    otherChannels = ClientChannels(clients.cluster, clientID: "unlimited")
  }

  /// `error` finds the code in a response. `done` gets the first response that is final.
  func call<Request: RequestMessage>(
    _ request: Request, version: Int16, at target: Target, error: @escaping (Request.Response) -> Int16?,
    done: @escaping (Request.Response, ErrorCode) -> Void
  ) {
    func again() {
      coordinators[target] = nil
      clients.refresh()
      clients.after(.milliseconds(20 * clients.slowness)) {
        self.call(request, version: version, at: target, error: error, done: done)
      }
    }
    find(target) { [self] node in
      guard let node else { return again() }
      // The brokers let a request wait for longer than this, so some arrive after the client has gone on.
      channels[node].send(request, version: version, timeout: .seconds(1)) { [weak self] result in
        guard let self else { return }
        guard case .success(let response) = result else {
          self.isInDoubt = true
          return again()
        }
        let code = error(response).flatMap(ErrorCode.init) ?? .unknownServerError
        if Self.retriable.contains(code) { return again() }
        if code != .none { self.isInDoubt = true }
        done(response, code)
      }
    }
  }

  /// Sends a request after at most so many milliseconds, and ignores the response.
  func sendLate<Request: RequestMessage>(_ request: Request, version: Int16, to target: Target, within: Int64) {
    isInDoubt = true
    clients.invariants.counters.lateRequests += 1
    clients.after(clients.random.span(in: .zero ... .milliseconds(within))) { [self] in
      find(target) { [self] node in
        if let node { otherChannels[node].send(request, version: version, timeout: .seconds(1)) { _ in } }
      }
    }
  }

  private func find(_ target: Target, _ done: @escaping (Int?) -> Void) {
    var request = FindCoordinatorRequest()
    switch target {
    case .leader(let partition): return done(clients.leader(of: partition.topic, partition.partition.rawValue))
    case .group: (request.keyType, request.key) = (0, TransactionHistory.group)
    case .transaction(let id): (request.keyType, request.key) = (1, id)
    }
    if let known = coordinators[target] { return done(known) }
    channels[clients.anyNode].send(request, version: 3, timeout: .seconds(1)) { [weak self] result in
      guard let self else { return }
      guard case .success(let response) = result else { return done(nil) }
      if response.errorCode == 0 { self.coordinators[target] = Int(response.nodeId) - 1 }
      done(self.coordinators[target])
    }
  }
}
