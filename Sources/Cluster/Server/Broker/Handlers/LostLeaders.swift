import Primitives

/// Brokers that this one lost its connection to, while the metadata still lists them as alive.
///
/// When a broker dies, its clients ask another one at once, some ten milliseconds before there are new leaders. If the
/// response names the dead broker, librdkafka asks again only after up to a second. So such a response is held until
/// the metadata changes, the broker can be reached again, or `limit` has passed. A broker that is cut off from the
/// quorum therefore answers with what it knows, a little later.
struct LostLeaders {
  /// How long responses wait after the loss: longer than an election takes, but not longer than clients would wait
  /// otherwise.
  static let limit = TimeSpan.seconds(1)

  private struct Loss {
    var epoch: BrokerEpoch
    var heldUntil: Instant
  }

  private var losses: [BrokerID: Loss] = [:]
  private var held: [() -> Void] = []

  /// The connection to `broker` broke. Until the broker is back, only the first loss in each of its epochs counts. So a
  /// broker that stays away without being fenced delays responses only once.
  ///
  /// Returns when the held responses are due. Nil if the loss was already known.
  mutating func lost(_ broker: BrokerID, epoch: BrokerEpoch, at now: Instant) -> Instant? {
    guard losses[broker]?.epoch != epoch else { return nil }
    losses[broker] = Loss(epoch: epoch, heldUntil: now + Self.limit)
    return now + Self.limit
  }

  /// The broker can be reached, for the first time or again. Returns whether it was lost.
  mutating func isBack(_ broker: BrokerID) -> Bool { losses.removeValue(forKey: broker) != nil }

  /// Whether a response that names `broker`, registered with `epoch`, should wait.
  func holds(_ broker: BrokerID, epoch: BrokerEpoch, at now: Instant) -> Bool {
    guard let loss = losses[broker] else { return false }
    return loss.epoch == epoch && now < loss.heldUntil
  }

  /// Usually false. Then nothing else has to be checked.
  var isAnyLost: Bool { !losses.isEmpty }

  /// When `answer` is called, it must check again whether it has to wait.
  mutating func hold(_ answer: @escaping () -> Void) { held.append(answer) }

  mutating func takeHeld() -> [() -> Void] {
    defer { held = [] }
    return held
  }
}
