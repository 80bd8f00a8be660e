import NodeConfiguration
import Primitives
import Security
import Settings

/// The limits for connections to a listener: Kafka's `max.connections`, `max.connections.per.ip` with its overrides,
/// and `max.connection.creation.rate`. It only decides; `ClientConnections` acts.
package struct ConnectionQuotas {
  package struct Limits: Equatable, Sendable {
    package var all = Int.max
    package var perAddress = Int.max
    /// By address, as `InternetAddress` writes it.
    package var overrides: [String: Int] = [:]
    package var newPerSecond = Int.max
    package init() {}
  }

  package enum Verdict: Equatable {
    case welcome
    /// There are as many connections as allowed.
    case full
    /// The address has as many connections as it may have.
    case tooManyFromAddress(limit: Int)
  }

  package var limits = Limits()
  package private(set) var count = 0
  private var byAddress: [String: Int] = [:]
  private var creations = TokenBucket()

  package init() {}

  /// Judges a new connection. `hasDescriptors`: whether the process has a file descriptor for it.
  package func judge(_ address: String, hasDescriptors: Bool) -> Verdict {
    let own = limits.overrides.isEmpty ? nil : InternetAddress(address).flatMap { limits.overrides[$0.description] }
    let limit = own ?? limits.perAddress
    if byAddress[address, default: 0] >= limit { return .tooManyFromAddress(limit: limit) }
    return count >= limits.all || !hasDescriptors ? .full : .welcome
  }

  package mutating func add(_ address: String) {
    count += 1
    byAddress[address, default: 0] += 1
  }

  package mutating func remove(_ address: String) {
    count -= 1
    let rest = byAddress[address, default: 0] - 1
    byAddress[address] = rest > 0 ? rest : nil
  }

  /// Counts a new connection. `now` is in nanoseconds. Returns for how many milliseconds no other connection must be
  /// accepted.
  package mutating func created(at now: Int64) -> Int64 {
    guard limits.newPerSecond < Int(Int32.max) else { return 0 }
    let rate = Double(max(1, limits.newPerSecond))
    // All connections of one second may arrive at once.
    creations.refill(rate, most: rate, at: Instant(nanoseconds: now))
    creations.take(1)
    return creations.wait(rate)
  }
}

extension ConnectionQuotas.Limits {
  /// Reads the limits from the cluster's dynamic settings, or else from the broker's file.
  init(_ settings: SettingSources) {
    all = max(1, settings.integer(.maxConnections))
    overrides = BrokerConfiguration.connectionLimits(settings.value(.maxConnectionsPerIPOverrides)?.text ?? "") ?? [:]
    // Without an address that may connect, zero would keep everybody out.
    perAddress = max(overrides.isEmpty ? 1 : 0, settings.integer(.maxConnectionsPerIP))
    newPerSecond = max(1, settings.integer(.maxConnectionCreationRate))
  }
}
