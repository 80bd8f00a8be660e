/// Decides which brokers a client must stay away from: those that the cluster listed, and lists no longer.
///
/// A broker that is cut off from the others may still answer clients, with old metadata that names it as a leader.
package struct DepartedBrokers {
  /// By then a client has no reason to connect to the broker, unless it has returned.
  package static let memory = Duration.seconds(60)
  /// If no other broker answers for so long, the departed ones may be all that is left.
  package static let longestSilence = Duration.seconds(2)

  private var listed: Set<String> = []
  private var departures: [String: ContinuousClock.Instant] = [:]
  private var lastAnswer: ContinuousClock.Instant?

  package init() {}

  /// Their addresses, as `host:port`.
  package var addresses: Set<String> { Set(departures.keys) }

  /// `brokers`: the addresses in the latest metadata, or nil if no broker answered.
  package mutating func see(_ brokers: Set<String>?, at now: ContinuousClock.Instant) {
    guard let brokers, !brokers.isEmpty else {
      if let lastAnswer, now >= lastAnswer + Self.longestSilence { departures = [:] }
      return
    }
    for address in listed.subtracting(brokers) { departures[address] = now }
    departures = departures.filter { !brokers.contains($0.key) && now < $0.value + Self.memory }
    listed = brokers
    lastAnswer = now
  }
}
