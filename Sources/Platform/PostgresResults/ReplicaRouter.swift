/// How an attempt to read from a replica ended.
package enum ReplicaOutcome: String, CaseIterable, Sendable {
  case served, lagging, failed
}

/// Chooses read replicas round-robin, backs off from those that lag or fail, and keeps their idle sessions.
struct ReplicaRouter {
  struct Lease {
    var server: Int
    /// Nil if the caller must connect.
    var session: ReplicaSession?
    /// Requests do not wait for a replica that is known to lag.
    var waits: Bool
  }

  private struct Replica {
    var idle: [ReplicaSession] = []
    /// Nil if the last attempt succeeded.
    var retryAt: ContinuousClock.Instant?
  }

  private var replicas: [Int: Replica] = [:]
  private var lastServer = -1
  private(set) var outcomes: [ReplicaOutcome: Int] = [:]

  private static let lagBackoff = Duration.milliseconds(100)
  private static let failureBackoff = Duration.seconds(1)

  /// `standbys` must be in ascending order. The sessions of all other servers are closed.
  mutating func lease(among standbys: [Int], except tried: [Int], now: ContinuousClock.Instant) -> Lease? {
    replicas = replicas.filter { standbys.contains($0.key) }
    let usable = standbys.filter { !tried.contains($0) && (replicas[$0]?.retryAt ?? now) <= now }
    guard let server = usable.first(where: { $0 > lastServer }) ?? usable.first else { return nil }
    lastServer = server
    let isHealthy = replicas[server]?.retryAt == nil
    // One request probes an unhealthy replica, and the others stay away meanwhile.
    if !isHealthy { replicas[server]?.retryAt = now + Self.failureBackoff }
    return Lease(server: server, session: replicas[server]?.idle.popLast(), waits: isHealthy)
  }

  mutating func release(_ lease: Lease, _ outcome: ReplicaOutcome, now: ContinuousClock.Instant) {
    outcomes[outcome, default: 0] += 1
    var replica = replicas[lease.server] ?? Replica()
    if let session = lease.session { replica.idle.append(session) }
    switch outcome {
    case .served: replica.retryAt = nil
    case .lagging: replica.retryAt = now + Self.lagBackoff
    case .failed: replica = Replica(idle: [], retryAt: now + Self.failureBackoff)
    }
    replicas[lease.server] = replica
  }
}
