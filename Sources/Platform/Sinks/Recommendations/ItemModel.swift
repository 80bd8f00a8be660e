/// Learns from users' choices which items are similar. This is EASE (H. Steck, "Embarrassingly Shallow Autoencoders for
/// Sparse Data", 2019) with one addition: two items count as more similar if users chose them at about the same time.
/// The same input always gives the same model.
///
/// It is a pure function of the users' choices, so a benchmark can train it with any data.
public struct ItemModel: Sendable, Equatable {
  public let count: Int
  /// `count` rows of `count` values. Each value says how much the choice of the row's item supports the column's item. The
  /// diagonal is 0.
  public let weights: [Float]

  /// Creates a model from given weights, for comparisons.
  public init(count: Int, weights: [Float]) {
    precondition(weights.count == count * count, "\(weights.count) weights do not fit \(count) items")
    self.count = count
    self.weights = weights
  }

  /// `lambda` must be above 0. A larger value favours popular items. The work grows with the cube of the number of items, and
  /// takes less than a second for 2,000.
  public init(_ choices: SharedChoices, lambda: Double) {
    let count = choices.count
    var matrix = choices.sums
    for item in 0..<count { matrix[item * count + item] += max(lambda, 1e-6) }
    SymmetricMatrix.invert(&matrix, count: count)
    var weights = [Float](repeating: 0, count: count * count)
    for row in 0..<count {
      for column in 0..<count where column != row {
        weights[row * count + column] = Float(-matrix[row * count + column] / matrix[column * count + column])
      }
    }
    self.init(count: count, weights: weights)
  }

  package func row(_ item: Int) -> ArraySlice<Float> { weights[item * count..<(item + 1) * count] }

  /// The weight of a choice after `newer` newer ones: a half after three, a tenth after 27.
  public static func weight(after newer: Int) -> Float { 3 / (3 + Float(max(0, newer))) }

  /// A score for each item, for a user with these weighted choices.
  public func scores(_ chosen: [(item: Int, weight: Float)]) -> [Float] {
    var scores = [Float](repeating: 0, count: count)
    for (item, weight) in chosen where (0..<count).contains(item) {
      for column in 0..<count { scores[column] += weight * weights[item * count + column] }
    }
    return scores
  }
}
