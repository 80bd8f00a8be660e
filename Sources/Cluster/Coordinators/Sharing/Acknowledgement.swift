import Primitives
import Wire

/// What a member says about some neighbouring offsets that it holds.
package struct Acknowledgement: Equatable, Sendable {
  package enum Verdict: Int8, Sendable {
    /// The offset has no record.
    case gap = 0
    case accept, release, reject, renew
  }

  package var offsets: Range<Offset>
  package let verdict: Verdict
  /// For a release: the member failed, not the record, so the delivery attempt does not count.
  package var isRefund = false

  package init(_ offsets: Range<Offset>, _ verdict: Verdict) {
    self.offsets = offsets
    self.verdict = verdict
  }

  /// Reads one partition's part of a request. Nil unless it is valid, in order and without overlaps.
  package static func all(in batches: [ShareFetchRequest.AcknowledgementBatch], mayRenew: Bool) -> [Acknowledgement]? {
    var all: [Acknowledgement] = []
    for batch in batches {
      guard 0 <= batch.firstOffset, batch.firstOffset <= batch.lastOffset, batch.lastOffset < .max,
        Offset(batch.firstOffset) >= all.last?.offsets.upperBound ?? .zero
      else { return nil }
      let length = batch.lastOffset - batch.firstOffset + 1
      // There is one type for each offset, or one for all.
      guard batch.acknowledgeTypes.count == 1 || batch.acknowledgeTypes.count == length else { return nil }
      var next = Offset(batch.firstOffset)
      for type in batch.acknowledgeTypes {
        guard let verdict = Verdict(rawValue: type), verdict != .renew || mayRenew else { return nil }
        let end = next + (batch.acknowledgeTypes.count == 1 ? length : 1)
        if let last = all.last, last.verdict == verdict, last.offsets.upperBound == next {
          all[all.count - 1].offsets = last.offsets.lowerBound..<end
        } else {
          all.append(Acknowledgement(next..<end, verdict))
        }
        next = end
      }
    }
    return all
  }
}
