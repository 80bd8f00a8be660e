/// Where a share group begins to read a topic: the value of `share.auto.offset.reset`.
public enum OffsetReset: Sendable, Equatable {
  case latest
  case earliest
  /// At the first record that is no older than this.
  case ago(milliseconds: Int64)

  /// Reads `latest`, `earliest` or `by_duration:PnDTnHnMnS`. A duration needs at least one of its parts.
  public init?(_ text: String) {
    let prefix = "by_duration:P"
    guard text.hasPrefix(prefix) else {
      guard text == "latest" || text == "earliest" else { return nil }
      self = text == "latest" ? .latest : .earliest
      return
    }
    let parts = text.dropFirst(prefix.count).split(separator: "T", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.last?.isEmpty == false, let days = Self.seconds(in: parts[0], [("D", 86_400)]),
      let time = Self.seconds(in: parts.dropFirst().first ?? "", [("H", 3600), ("M", 60), ("S", 1)])
    else { return nil }
    self = .ago(milliseconds: Int64(min((days + time) * 1000, 1e18)))
  }

  /// Adds up numbers that are followed by these units, in this order. Only seconds may have a fraction.
  private static func seconds(in text: Substring, _ units: [(letter: Character, seconds: Double)]) -> Double? {
    var rest = text
    var sum = 0.0
    for unit in units {
      let digits = rest.prefix { $0.isASCII && $0.isNumber || $0 == "." && unit.letter == "S" }
      guard rest.dropFirst(digits.count).first == unit.letter, let number = Double(digits) else { continue }
      sum += number * unit.seconds
      rest = rest.dropFirst(digits.count + 1)
    }
    return rest.isEmpty ? sum : nil
  }
}
