import Foundation
import Primitives
import Sinks

/// Measures how many of a graph's held-back follows are among the first ten people to follow. It compares the platform's
/// ranking with popularity, and with an exact personalised PageRank.
struct FollowQuality {
  private struct Pair: Hashable {
    var user: Int32
    var target: Int32
  }

  private let count: Int
  /// The oldest first.
  private let known: [Pair]
  private let wanted: [Int32: Set<Int32>]
  private let asked: [Int32]

  /// Each line has two numbers from 0, for a user and a followed user, in order of time. The last tenth is held back.
  init(path: String) throws {
    let pairs = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").map { line in
      let numbers = line.split(separator: " ").compactMap { Int32($0) }.filter { $0 >= 0 }
      guard numbers.count == 2 else { throw CocoaError(.fileReadCorruptFile) }
      return Pair(user: numbers[0], target: numbers[1])
    }
    count = pairs.reduce(0) { max($0, Int($1.user) + 1, Int($1.target) + 1) }
    // An even number keeps the two follows of a friendship together.
    let cut = pairs.count * 9 / 20 * 2
    known = Array(pairs[..<cut])
    wanted = Dictionary(grouping: pairs[cut...], by: \.user).mapValues { Set($0.map(\.target)) }
    var source = RandomSource(seed: 1)
    asked = Array(wanted.keys.sorted().shuffled(using: &source).prefix(2000))
  }

  /// Prints the results. Returns whether the ranking reaches 0.95 of the better simple method.
  func measure() -> Bool {
    let follows = known.enumerated().map { FollowHistory.Choice($1.user, $1.target, at: Int64($0)) }
    let history = FollowHistory(count: count, follows: follows, tastes: follows)
    let seekers = history.seekers(asked)
    print(
      "\(count) users, \(known.count) known follows, \(asked.count) users asked\n\n| method | recall@10 |\n|---|---|")
    func recall(_ name: String, _ list: (Int32, Seeker) -> [Int32]) -> Double {
      var sum = 0.0
      for (user, seeker) in zip(asked, seekers) {
        let later = wanted[user, default: []]
        sum += Double(list(user, seeker).prefix(10).count(where: later.contains)) / Double(later.count)
      }
      print("| \(name) | \(String(format: "%.3f", sum / Double(asked.count))) |")
      return sum / Double(asked.count)
    }

    // Popularity also breaks PageRank's ties.
    var popularity = [Double](repeating: 0, count: count)
    for pair in known { popularity[Int(pair.target)] += 1e-13 }
    let popular = recall("popularity") { Self.firstTen(popularity, without: $1.excluded + [$0]) }
    let neighbours = neighbours()
    let walked = recall("personalised PageRank") { user, seeker in
      Self.firstTen(zip(pageRank(from: user, neighbours), popularity).map(+), without: seeker.excluded + [user])
    }
    var ranking = PeopleRanking(history)
    let ours = recall("our ranking") { ranking.ranked(for: $1).map(\.person) }
    ranking.ranker = .untrained
    _ = recall("with untrained weights") { ranking.ranked(for: $1).map(\.person) }
    return ours >= 0.95 * max(popular, walked)
  }

  private func neighbours() -> [[Int]] {
    var sets = [Set<Int>](repeating: [], count: count)
    for pair in known {
      sets[Int(pair.user)].insert(Int(pair.target))
      sets[Int(pair.target)].insert(Int(pair.user))
    }
    return sets.map { $0.sorted() }
  }

  /// Ten steps, each of which returns to the user with a chance of 0.3.
  private func pageRank(from user: Int32, _ neighbours: [[Int]]) -> [Double] {
    var ranks = [Double](repeating: 0, count: count)
    ranks[Int(user)] = 1
    for _ in 0..<10 {
      var next = [Double](repeating: 0, count: count)
      next[Int(user)] = 0.3
      for person in 0..<count where ranks[person] > 0 {
        let share = 0.7 * ranks[person] / Double(max(1, neighbours[person].count))
        for neighbour in neighbours[person] { next[neighbour] += share }
      }
      ranks = next
    }
    return ranks
  }

  private static func firstTen(_ scores: [Double], without excluded: [Int32]) -> [Int32] {
    var scores = scores
    for person in excluded { scores[Int(person)] = -.infinity }
    return (0..<10).compactMap { _ in
      guard let best = scores.indices.max(by: { scores[$0] < scores[$1] }), scores[best] >= 0 else { return nil }
      scores[best] = -.infinity
      return Int32(best)
    }
  }
}
