import JSON
import KafkaClient
import Monitor
import Primitives

/// The lag of one or more partitions, as the commands show it. Nil values are unknown.
struct LagFigures {
  static let headings = [">LAG", ">BEHIND", ">MISSED"]

  private var lag: Int64?
  /// The age of the oldest unread record.
  private var milliseconds: Int64?
  private var missed: Int64?
  private let isEmpty: Bool

  /// `positions` is nil if they are unknown. `isPartial`: other partitions have an unknown lag, so 0 would mislead.
  init(_ positions: [GroupDescription.Position]?, isPartial: Bool = false) {
    isEmpty = positions?.isEmpty == true && !isPartial
    guard let positions, !positions.isEmpty else { return }
    let now = WallClock.milliseconds
    func all(_ value: (Backlog) -> Int64?) -> [Int64]? {
      let known = positions.compactMap { $0.backlog.flatMap(value) }
      return known.count == positions.count ? known : nil
    }
    lag = all { $0.lag }?.reduce(Int64(0)) { $0.adding(clamping: $1) }
    milliseconds = all { $0.age(at: now) }?.max()
    missed = all { $0.missed }?.reduce(Int64(0)) { $0.adding(clamping: $1) }
    if isPartial, lag == 0 { (lag, milliseconds) = (nil, nil) }
  }

  /// The cells under `headings`.
  var cells: [String] {
    let known = [lag.map { "\($0)" }, milliseconds.map { Phrase.time(Double($0)) }, missed.map { "\($0)" }]
    return known.map { $0 ?? (isEmpty ? "-" : "?") }
  }

  var fields: [(String, JSON)] { [("lag", lag.json), ("lag_ms", milliseconds.json), ("missed", missed.json)] }

  /// Explains the column, if it matters.
  var note: [String] {
    missed ?? 0 > 0 ? ["MISSED counts the offsets that were deleted before the group read them."] : []
  }
}
