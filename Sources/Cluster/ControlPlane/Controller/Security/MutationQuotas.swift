import Primitives
import Security

/// The client that sent a request, as quotas identify it.
public struct RequestClient: Equatable, Sendable {
  public var user: String
  /// See `Principal.alias`.
  public var alias: String?
  public var clientID: String

  public init(user: String, alias: String? = nil, clientID: String) {
    self.user = user
    self.alias = alias
    self.clientID = clientID
  }
}

/// Enforces `controller_mutation_rate`: how many partitions a client may create and delete per second (KIP-599).
///
/// A change is accepted while the quota is not used up, and may exceed it. After that, the client's changes are refused
/// until it has waited long enough. Old clients do not know this error. Their changes are accepted, but the response
/// tells them to wait.
struct MutationQuotas: Sendable {
  private struct Current {
    var entity: ClientQuotaEntity
    var perSecond: Double
    var refuses: Bool
  }

  /// The changes of this many seconds may arrive at once.
  private let seconds: Double
  private var buckets: [ClientQuotaEntity: TokenBucket] = [:]
  /// The quota of the current request's client. Nil if there is none.
  private var current: Current?
  /// How many milliseconds the client of the current request has to wait.
  private(set) var wait: Int64 = 0
  private static let mostBuckets = 10_000

  init(burst: TimeSpan) { seconds = Double(burst.nanoseconds) / 1e9 }

  /// Must be called before each request is handled. `refuses`: whether its client knows THROTTLING_QUOTA_EXCEEDED.
  mutating func begin(_ client: RequestClient?, by quotas: ClientQuotas, refuses: Bool, at now: Instant) {
    current = nil
    wait = 0
    guard let client,
      let (entity, limit) = quotas.limit(
        .controllerMutationRate, user: client.user, alias: client.alias, clientID: client.clientID),
      limit > 0
    else { return }
    // Clients choose their client ids, so the number of buckets needs a limit. A new bucket is full, so this delays
    // nobody.
    if buckets[entity] == nil, buckets.count >= Self.mostBuckets { buckets = [:] }
    buckets[entity, default: TokenBucket()].refill(limit, most: limit * seconds, at: now)
    current = Current(entity: entity, perSecond: limit, refuses: refuses)
  }

  /// Counts partitions that are about to be created or deleted. Returns false if the quota does not allow them.
  mutating func allow(_ partitions: Int) -> Bool {
    guard let current, var bucket = buckets[current.entity] else { return true }
    if current.refuses {
      wait = bucket.wait(current.perSecond)
      if wait > 0 { return false }
    }
    bucket.take(Double(partitions))
    buckets[current.entity] = bucket
    if !current.refuses { wait = bucket.wait(current.perSecond) }
    return true
  }
}
