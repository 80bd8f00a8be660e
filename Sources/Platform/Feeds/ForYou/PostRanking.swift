import Social

/// A post that may be recommended, with what speaks for it.
struct PostCandidate: Sendable {
  var post: PostID
  /// The people who reacted to it, weighted by their `Standing`.
  var support: Double
  /// False if only fresh accounts that are strangers to the reader stand behind it. It then comes after all others.
  var isVouchedFor: Bool
  /// The reader's `Nearness` to the author, and the sum of that to the people who reacted.
  var authorNearness = 0.0
  var reactorNearness = 0.0
  var hasReadersReaction = false

  /// The decay was chosen on the data of `scripts/benchmark posts`, without the fifth that it measures.
  func score(at time: Int64) -> Double {
    let hours = 2 + Double(max(0, time - post.id.milliseconds)) / 3_600_000
    let appeal = (1 + support + 2 * reactorNearness) * (1 + 3 * authorNearness)
    let novelty = hasReadersReaction ? 0.25 : 1
    return appeal * novelty / (hours * hours.squareRoot())
  }
}

/// Orders posts by their scores, and varies the authors.
enum PostRanking {
  /// Each further post of an author has its score multiplied by this once more.
  private static let repetition = 0.5
  /// So many posts stand between two of one author, while other authors have any.
  private static let gap = 4

  /// Authors are numbered, because numbers are cheaper to sort and compare than ids.
  private struct Entry {
    var place: Int
    var score: Double
    var author = 0

    func precedes(_ other: Entry) -> Bool { score == other.score ? place < other.place : score > other.score }
  }

  /// The places of the candidates, the best first.
  static func order(of candidates: [PostCandidate], at time: Int64) -> [Int] {
    var entries = candidates.indices.map { Entry(place: $0, score: candidates[$0].score(at: time)) }
    entries.sort { $0.precedes($1) }
    var authors = [UserID: (number: Int, factor: Double)](minimumCapacity: entries.count)
    for index in entries.indices {
      let author = candidates[entries[index].place].post.author
      let known = authors[author] ?? (number: index, factor: 1)
      entries[index].author = known.number
      entries[index].score *= known.factor
      authors[author] = (known.number, known.factor * repetition)
    }
    entries.sort { $0.precedes($1) }
    let vouchedFor = entries.filter { candidates[$0.place].isVouchedFor }
    let others = entries.filter { !candidates[$0.place].isVouchedFor }
    return spaced(vouchedFor) + spaced(others)
  }

  private static func spaced(_ ordered: [Entry]) -> [Int] {
    var rest = Array(ordered.reversed())
    var taken: [Entry] = []
    func best(avoidingLast count: Int) -> Int? {
      rest.lastIndex { entry in !taken.suffix(count).contains { $0.author == entry.author } }
    }
    while let next = best(avoidingLast: gap) ?? best(avoidingLast: 1) ?? rest.indices.last {
      taken.append(rest.remove(at: next))
    }
    return taken.map(\.place)
  }
}
