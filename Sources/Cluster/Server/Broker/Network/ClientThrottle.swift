import NodeConfiguration
import Primitives
import Security

/// Enforces the quotas of users and client ids at one broker (KIP-13, KIP-55, KIP-124). It measures their requests and
/// decides how long a client has to wait. It belongs to the clients' loop.
///
/// If a Fetch exceeds its quota, Kafka responds without records and sends them later. Here the records are sent, and
/// the client waits afterwards. The rate is the same, and nothing is read twice.
final class ClientThrottle {
  struct Meter: Hashable, Sendable {
    var quota: ClientQuotaKey
    /// All users and client ids that this includes share the quota.
    var entity: ClientQuotaEntity
  }

  private(set) var meters: [Meter: QuotaMeter] = [:]
  /// How many responses made their client wait.
  private(set) var throttled = 0
  private let windows: QuotaMeter.Windows
  /// Limits the memory, because clients choose their client ids.
  private static let maxMeters = 10_000

  init(_ windows: QuotaMeter.Windows) { self.windows = windows }

  /// Counts an amount. Returns for how long no more requests must be read from the client.
  func record(
    _ amount: Double, _ quota: ClientQuotaKey, user: String, alias: String? = nil, clientID: String,
    by quotas: ClientQuotas, at now: Instant
  ) -> TimeSpan {
    guard let (entity, limit) = quotas.limit(quota, user: user, alias: alias, clientID: clientID) else { return .zero }
    // A request that took very long delays its client by one window at most.
    let longest = quota == .requestPercentage ? windows.milliseconds : .max
    return record(amount, Meter(quota: quota, entity: entity), limit, atMost: longest, at: now)
  }

  /// Counts a new connection (KIP-612). Returns zero if it may stay, otherwise the time until it must be closed.
  func connected(from ip: String, by quotas: ClientQuotas, at now: Instant) -> TimeSpan {
    guard let limit = quotas.connectionLimit(ip: ip) else { return .zero }
    let meter = Meter(quota: .connectionCreationRate, entity: ClientQuotaEntity(ip: .named(ip)))
    let wait = record(1, meter, limit, atMost: windows.milliseconds, at: now)
    // A refused connection does not count.
    if wait > .zero { _ = meters[meter]?.record(-1, limit: .infinity, at: now.nanoseconds / 1_000_000) }
    return wait
  }

  private func record(
    _ amount: Double, _ meter: Meter, _ limit: Double, atMost longest: Int64, at now: Instant
  ) -> TimeSpan {
    if meters[meter] == nil, meters.count >= Self.maxMeters { forgetIdle(at: now.nanoseconds / 1_000_000) }
    let wait = meters[meter, default: QuotaMeter(windows)].record(amount, limit: limit, at: now.nanoseconds / 1_000_000)
    guard wait > 0 else { return .zero }
    meters[meter]?.waits(for: min(wait, longest))
    return .milliseconds(min(wait, longest))
  }

  func countThrottled() { throttled += 1 }

  /// Removes meters that have counted nothing during all windows. If that is not enough, removes half of the others.
  private func forgetIdle(at now: Int64) {
    let span = windows.milliseconds * Int64(windows.count)
    meters = meters.filter { now - $0.value.lastUsed < span }
    guard meters.count >= Self.maxMeters else { return }
    let oldest = meters.sorted { $0.value.lastUsed < $1.value.lastUsed }.prefix(Self.maxMeters / 2)
    for (meter, _) in oldest { meters[meter] = nil }
  }
}

extension BrokerConfiguration {
  /// The time windows in which quotas are measured.
  var quotaWindows: QuotaMeter.Windows {
    QuotaMeter.Windows(count: integer(.quotaWindowNum), seconds: integer(.quotaWindowSizeSeconds))
  }
}
