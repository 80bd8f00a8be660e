import Primitives

/// Up to which moment a partition has everything of its source.
///
/// A response says where the source ended at some time after the request was sent. Once the local high watermark has
/// reached that offset, everything from before the request is safe here. But a leader that is cut off from its cluster
/// gives old answers without knowing it. So the moment is certain only when another broker has named that leader later.
package struct MirrorProgress: Sendable {
  package private(set) var sourceEnd = Offset.none
  package private(set) var caughtUpAt: Instant?
  package private(set) var completeAt: Instant?
  /// The source's ends that the local high watermark has not reached yet, the oldest first.
  private var claims: [(end: Offset, at: Instant)] = []
  private var confirmedAt: Instant?

  private static let mostClaims = 64

  mutating func note(sourceEnd: Offset, needed: Offset, at moment: Instant) {
    self.sourceEnd = max(self.sourceEnd, sourceEnd)
    // During a long copy, every other claim is enough.
    if claims.count >= Self.mostClaims { claims = stride(from: 0, to: claims.count, by: 2).map { claims[$0] } }
    claims.append((needed, moment))
  }

  mutating func advance(highWatermark: Offset) {
    guard let last = claims.lastIndex(where: { $0.end <= highWatermark }) else { return }
    caughtUpAt = claims[last].at
    claims.removeFirst(last + 1)
    if let confirmedAt { confirm(upTo: confirmedAt) }
  }

  /// Notes that the source's leader was still the same at this moment.
  mutating func confirm(upTo moment: Instant) {
    let confirmed = max(moment, confirmedAt ?? moment)
    confirmedAt = confirmed
    if let caughtUpAt { completeAt = min(caughtUpAt, confirmed) }
  }

  /// Forgets what the source's last leader has said and nobody has confirmed.
  mutating func doubt() {
    claims = []
    caughtUpAt = completeAt
    confirmedAt = nil
  }
}
