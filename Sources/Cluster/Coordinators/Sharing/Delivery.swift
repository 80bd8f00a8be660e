import Primitives
import Wire

/// The records that one response locks in one partition.
package struct Delivery {
  package let holder: Holder
  /// Whether it must stop at its limit within a batch (KIP-1206).
  package let isExact: Bool
  package private(set) var ranges: [ShareFetchResponse.AcquiredRecords] = []
  /// How many more records the member wants. A whole batch may take it below 0.
  package private(set) var wanted: Int64
  /// False if the response already has records of another partition.
  package var isFirstInResponse = true
  /// In-flight ranges that overlap these offsets are left for a later request.
  package var excluded: Range<Offset>?
  /// Whether it has reached records that failed repeatedly. They share a response with no others.
  var isClosed = false

  package init(to holder: Holder, wanted: Int64, isExact: Bool) {
    self.holder = holder
    self.wanted = wanted
    self.isExact = isExact
  }

  package var isFull: Bool { isClosed || wanted <= 0 }

  mutating func add(_ offsets: Range<Offset>, deliveries: Int16) {
    wanted -= offsets.length
    if let last = ranges.last, last.deliveryCount == deliveries, last.lastOffset + 1 == offsets.lowerBound.rawValue {
      ranges[ranges.count - 1].lastOffset += offsets.length
      return
    }
    var range = ShareFetchResponse.AcquiredRecords()
    range.firstOffset = offsets.lowerBound.rawValue
    range.lastOffset = (offsets.upperBound - 1).rawValue
    range.deliveryCount = deliveries
    ranges.append(range)
  }
}
