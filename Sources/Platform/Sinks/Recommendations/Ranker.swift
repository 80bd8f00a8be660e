import Libc

/// A linear model that orders candidates. It learns which of their candidates people went on to follow (a conditional
/// logit), and stays near its first weights while there are few examples.
package struct Ranker: Sendable, Equatable {
  /// What the ranker knows about a candidate. `Neighbourhood.Member` and `FollowGraph.Standing` explain most of them.
  enum Feature: Int, CaseIterable {
    case rank, common, rare, recent, third, follower, newFollower
    case links, followers, gained, made, idle, posts
    case taste, recentTaste, strongTaste
  }

  /// A value for each `Feature`.
  typealias Features = SIMD16<Float>

  /// One user's candidates, and the places of those whom the user followed later.
  struct Example {
    var candidates: [Features]
    var chosen: [Int]
    /// How much each of these choices counts.
    var weight: Float
  }

  /// The weights before there is anything to learn from.
  package static let untrained: Ranker = {
    var weights = Features.zero
    weights[.rank] = 0.6
    weights[.common] = 0.4
    weights[.rare] = 0.5
    weights[.third] = 0.3
    weights[.follower] = 0.2
    weights[.newFollower] = 0.5
    weights[.links] = -0.25
    weights[.followers] = 0.35
    weights[.gained] = 0.3
    weights[.made] = 0.1
    weights[.idle] = -0.15
    weights[.posts] = 1
    weights[.taste] = 0.5
    weights[.recentTaste] = 1
    return Ranker(weights: weights)
  }()

  /// How strongly the weights are drawn to the untrained ones.
  private static let caution: Float = 2
  private static let size = Features.scalarCount

  var weights: Features

  func score(_ features: Features) -> Float { (weights * features).sum() }

  /// Newton's method. A step is halved until it lowers the loss, so the result is never worse than the start.
  static func trained(on examples: [Example]) -> Ranker {
    var ranker = untrained
    var loss = ranker.loss(examples)
    for _ in 0..<12 {
      var step = ranker.newtonStep(examples)
      let before = loss
      for _ in 0..<8 where loss == before {
        let next = Ranker(weights: ranker.weights - step)
        let nextLoss = next.loss(examples)
        if nextLoss < loss {
          ranker = next
          loss = nextLoss
        }
        step /= 2
      }
      if before - loss < 0.1 { break }
    }
    return ranker
  }

  /// For each candidate, the chance to be the next one that the user follows.
  private func chances(_ example: Example) -> [Float] {
    let scores = example.candidates.map(score)
    let highest = scores.max() ?? 0
    let odds = scores.map { expf(max(-40, $0 - highest)) }
    let sum = odds.reduce(0, +)
    return odds.map { $0 / sum }
  }

  private func loss(_ examples: [Example]) -> Double {
    let distance = weights - Self.untrained.weights
    var loss = Double(Self.caution / 2 * (distance * distance).sum())
    for example in examples {
      let chances = chances(example)
      for place in example.chosen { loss -= Double(example.weight * logf(chances[place])) }
    }
    return loss
  }

  private func newtonStep(_ examples: [Example]) -> Features {
    var gradient = Self.caution * (weights - Self.untrained.weights)
    var curvature = [Double](repeating: 0, count: Self.size * Self.size)
    for row in 0..<Self.size { curvature[row * Self.size + row] = Double(Self.caution) }
    for example in examples {
      let weighted = zip(chances(example), example.candidates)
      let mean = weighted.reduce(Features.zero) { $0 + $1.0 * $1.1 }
      for place in example.chosen { gradient += example.weight * (mean - example.candidates[place]) }
      var spread = [Features](repeating: .zero, count: Self.size)
      for (chance, features) in weighted {
        let difference = features - mean
        for row in 0..<Self.size { spread[row] += chance * difference[row] * difference }
      }
      let weight = example.weight * Float(example.chosen.count)
      for cell in curvature.indices { curvature[cell] += Double(weight * spread[cell / Self.size][cell % Self.size]) }
    }
    SymmetricMatrix.invert(&curvature, count: Self.size)
    var step = Features.zero
    for cell in curvature.indices { step[cell / Self.size] += Float(curvature[cell]) * gradient[cell % Self.size] }
    return step
  }
}

extension Ranker.Features {
  subscript(feature: Ranker.Feature) -> Float {
    get { self[feature.rawValue] }
    set { self[feature.rawValue] = newValue }
  }
}
