import Primitives

/// Selects random ranks 0…count−1, where rank r has the weight 1/(r+1)^s. So a few are popular and most are not (Zipf's
/// law, with s = 0.99 as in YCSB).
public struct Zipf: Sendable {
  /// For each rank, the probability of this or a lower rank.
  private let cumulative: [Double]

  /// `count` must be at least 1.
  public init(count: Int, exponent: Double = 0.99) {
    var weights: [Double] = []
    weights.reserveCapacity(max(1, count))
    var weight = 1.0
    var sum = 0.0
    for rank in 0..<max(1, count) {
      if rank > 0 { weight *= Self.exponential(-exponent * Self.logarithmOfStep(Double(rank))) }
      sum += weight
      weights.append(sum)
    }
    cumulative = weights.map { $0 / sum }
  }

  public func draw(using random: inout RandomSource) -> Int {
    let point = Double(random.next() >> 11) * 0x1p-53
    return cumulative.binarySearch { $0 > point }
  }

  /// ln((n+1)/n) = 2 artanh(1/(2n+1)). We compute it ourselves, so that a seed gives the same traffic with every C
  /// library.
  private static func logarithmOfStep(_ n: Double) -> Double {
    let x = 1 / (2 * n + 1)
    var term = x
    var sum = 0.0
    var divisor = 1.0
    while term > 1e-18 {
      sum += term / divisor
      term *= x * x
      divisor += 2
    }
    return 2 * sum
  }

  /// Computes e^x for −1 ≤ x ≤ 0 with its series.
  private static func exponential(_ x: Double) -> Double {
    var term = 1.0
    var sum = 1.0
    for n in 1...20 {
      term *= x / Double(n)
      sum += term
    }
    return sum
  }
}
