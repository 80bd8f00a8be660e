import Machine

/// The keys that a source has given last, and when to ask it again. Times are seconds since 1970.
struct KeyLease {
  private var keys: AccessKeys?
  /// Why there are no keys, once those have ended.
  private var failure = Self.ended
  private var askedAt = Int64.min
  private var renewsAt = Int64.min

  /// The pause after a failure.
  private static let pause: Int64 = 2
  /// Keys without an end may be replaced, too.
  private static let longestUse: Int64 = 1800
  private static let ended = ObjectFailure(
    .unavailable, "the newest keys for the bucket have ended; check their source, and this machine's clock")

  /// A clock that was set back must not put the renewal off.
  func isDue(at now: Int64) -> Bool { now >= renewsAt || now < askedAt }

  func usable(at now: Int64) -> Result<AccessKeys, ObjectFailure> {
    guard let keys, now < keys.expiresAt ?? .max else { return .failure(failure) }
    return .success(keys)
  }

  /// New keys are renewed after half of their time. After a failure, the old ones serve until they end.
  mutating func note(_ answer: Result<AccessKeys, ObjectFailure>, at now: Int64) {
    askedAt = now
    renewsAt = now + Self.pause
    switch answer {
    case .failure(let new): failure = new
    case .success(let new):
      failure = Self.ended
      let left = new.expiresAt.map { $0 - now } ?? .max
      guard left > 0 else { return }
      keys = new
      renewsAt = now + max(1, min(left / 2, Self.longestUse))
    }
  }

  /// The store has refused the keys, which may have been withdrawn before their end.
  mutating func noteRefusal() { renewsAt = min(renewsAt, askedAt + Self.pause) }
}
