import Libc

/// Counts, for each pair of items, how often the same people chose both. This is the input of `ItemModel`. People are
/// added one by one, so the memory depends only on the number of items.
public struct SharedChoices: Sendable {
  public let count: Int
  /// Half of the symmetric matrix. The common choices of items i ≥ j are at `i * count + j`, and the number of people
  /// who chose i is at `i * count + i`.
  private(set) var sums: [Double]
  private let halfLife: Double?
  /// The weight of two choices of one person, by their distance in the list.
  private var closeness: [Double] = [1]

  /// - Parameters:
  ///   - count: the number of items. Items are numbers below it.
  ///   - halfLife: the distance between two choices at which their weight is a half. Nil if the distance does not matter. The
  ///     matrix stays positive definite with any value, because 2^−|distance| is a positive definite kernel.
  public init(count: Int, halfLife: Double?) {
    self.count = count
    self.halfLife = halfLife
    sums = [Double](repeating: 0, count: count * count)
  }

  /// The common choices of two items. For the same item twice, the number of people who chose it.
  public subscript(item: Int, other: Int) -> Double { sums[max(item, other) * count + min(item, other)] }

  /// Adds one person's choices, sorted by time in either direction. Items out of range are ignored, and repeated items
  /// count once.
  public mutating func add(_ items: [Int]) {
    while closeness.count < items.count {
      closeness.append(halfLife.map { exp2(-Double(closeness.count) / $0) } ?? 1)
    }
    var seen: Set<Int> = []
    let chosen = items.enumerated().filter { (0..<count).contains($1) && seen.insert($1).inserted }
    for (number, (place, item)) in chosen.enumerated() {
      for (other, earlier) in chosen[...number] {
        sums[max(item, earlier) * count + min(item, earlier)] += closeness[place - other]
      }
    }
  }
}
