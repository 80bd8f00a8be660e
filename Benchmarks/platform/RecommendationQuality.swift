import Foundation
import Primitives
import Sinks

/// Measures how well `ItemModel` predicts the next choices of people. Compares it with two simpler methods: the most
/// popular items, and the items that were most often chosen together. The validation part selects the settings of each
/// method, and only then the test part measures the result.
struct RecommendationQuality {
  private typealias Quality = ChoiceHistory.Quality
  private typealias User = ChoiceHistory.User

  /// One method with one choice of settings.
  private struct Attempt {
    var settings: String
    var scores: (User) -> [Float]
  }

  /// The required recall@10 and NDCG@10 of the random split, and recall@10 of the split by time.
  private static let wanted = [0.27, 0.32, 0.135]
  private static let seeds: [UInt64] = [1, 2, 3, 4, 5]
  private static let lambdas = [200.0, 300, 500]
  private static let halfLives: [Double?] = [nil, 100, 50]

  private let history: ChoiceHistory

  init(path: String) throws { history = try ChoiceHistory(path: path) }

  /// Prints the results. Returns whether they reach the required values.
  func measure() -> Bool {
    let random = Self.seeds.map { history.users(.random(seed: $0)) }
    let byTime = history.users(.byTime)
    let figures: [(name: String, values: [Double])] = [
      measure("popularity", random, byTime, popularity), measure("co-occurrence", random, byTime, coOccurrence),
      measure("our model", random, byTime, model), ("required", Self.wanted),
      measure("our whole ranking", random, byTime, ranking),
    ]
    print(
      """

      | method | recall@10, random split | NDCG@10, random split | recall@10, split by time |
      |---|---|---|---|
      """)
    for (name, values) in figures {
      print("| \(name) | " + values.map { String(format: "%.3f", $0) }.joined(separator: " | ") + " |")
    }
    return zip(figures[2].values, Self.wanted).allSatisfy { $0 >= $1 }
  }

  /// The averages of recall and gain over the random splits, and the recall of the split by time.
  private func measure(
    _ name: String, _ random: [[User]], _ byTime: [User], _ attempts: ([User]) -> [Attempt]
  ) -> (name: String, values: [Double]) {
    let qualities = random.enumerated().map { test("\(name), random split \($0 + 1)", $1, attempts($1)) }
    let count = Double(qualities.count)
    let recall = qualities.reduce(0) { $0 + $1.recall } / count
    let gain = qualities.reduce(0) { $0 + $1.gain } / count
    return (name, [recall, gain, test("\(name), split by time", byTime, attempts(byTime)).recall])
  }

  /// The result of the test part, with the settings that are best for the validation part.
  private func test(_ name: String, _ users: [User], _ attempts: [Attempt]) -> Quality {
    var best: (gain: Double, attempt: Attempt)?
    for attempt in attempts {
      let gain = ChoiceHistory.quality(users, isTest: false, scores: attempt.scores).gain
      if gain > best?.gain ?? -1 { best = (gain, attempt) }
    }
    guard let attempt = best?.attempt else { return Quality() }
    let quality = ChoiceHistory.quality(users, isTest: true, scores: attempt.scores)
    print(String(format: "%@: recall@10 %.4f, NDCG@10 %.4f; ", name, quality.recall, quality.gain) + attempt.settings)
    return quality
  }

  // MARK: - Methods

  private func popularity(_ users: [User]) -> [Attempt] {
    var counts = [Float](repeating: 0, count: history.itemCount)
    for user in users { for item in user.training { counts[item] += 1 } }
    return [Attempt(settings: "no settings") { [counts] _ in counts }]
  }

  private func coOccurrence(_ users: [User]) -> [Attempt] {
    let count = history.itemCount
    let shared = shared(users, halfLife: nil)
    return [false, true].flatMap { isCosine in
      let weights = (0..<count * count).map { place in
        let (row, column) = (place / count, place % count)
        if row == column { return Float(0) }
        let size = isCosine ? (shared[row, row] * shared[column, column]).squareRoot() : 1
        return Float(shared[row, column] / max(size, 1))
      }
      return attempts(ItemModel(count: count, weights: weights), isCosine ? "cosine" : "counts")
    }
  }

  private func model(_ users: [User]) -> [Attempt] {
    Self.halfLives.flatMap { halfLife in
      let shared = shared(users, halfLife: halfLife)
      let name = halfLife.map { "half-life \(Int($0))" } ?? "no half-life"
      return Self.lambdas.flatMap { attempts(ItemModel(shared, lambda: $0), "lambda \(Int($0)), \(name)") }
    }
  }

  /// The ranking of people to follow, with films as the followed people. Its ranker learns from each user's last
  /// choices. So one attempt has them in order of time, and one in a random order, as a random split has them.
  private func ranking(_ users: [User]) -> [Attempt] {
    let count = history.itemCount
    var source = RandomSource(seed: 1)
    return [false, true].map { isShuffled in
      var choices: [FollowHistory.Choice] = []
      for (number, user) in users.enumerated() {
        let items = isShuffled ? user.training.shuffled(using: &source) : user.training
        for (place, item) in items.enumerated() {
          let moment = (2 * place + 1) * 1_000_000 / items.count
          choices.append(FollowHistory.Choice(Int32(count + number), Int32(item), at: Int64(moment)))
        }
      }
      choices.sort()
      let follows = FollowHistory(count: count + users.count, follows: choices, tastes: choices)
      let ranking = PeopleRanking(follows)
      let lists = follows.seekers(users.indices.map { Int32(count + $0) }).map { ranking.ranked(for: $0).map(\.person) }
      let listsByChoices = Dictionary(zip(users.map(\.training), lists)) { first, _ in first }
      return Attempt(settings: isShuffled ? "choices in a random order" : "choices in order of time") { user in
        var scores = [Float](repeating: 0, count: count)
        for (place, item) in listsByChoices[user.training, default: []].enumerated() where item < count {
          scores[Int(item)] = 1 / Float(1 + place)
        }
        return scores
      }
    }
  }

  private func shared(_ users: [User], halfLife: Double?) -> SharedChoices {
    var shared = SharedChoices(count: history.itemCount, halfLife: halfLife)
    for user in users { shared.add(user.training) }
    return shared
  }

  /// Two attempts: one in which all choices have the same weight, and one in which newer choices have more.
  private func attempts(_ model: ItemModel, _ settings: String) -> [Attempt] {
    [
      Attempt(settings: settings + ", all choices equal") { user in model.scores(user.training.map { ($0, 1) }) },
      Attempt(settings: settings + ", newer choices count more") { user in
        let last = user.training.count - 1
        return model.scores(user.training.enumerated().map { ($1, ItemModel.weight(after: last - $0)) })
      },
    ]
  }
}
