import Database
import Social

/// A tag that more people use than usual.
public struct Trend: Sendable, Equatable {
  /// One of its spellings, in lower case.
  public var tag: String
  /// How many people used it in the window.
  public var people: Int64
  /// The average number of uses in a period of this length, over the 24 hours before, at least 1.
  public var usual: Double

  /// How unusual the tag is: (people − usual)² / usual.
  var score: Double { (Double(people) - usual) * (Double(people) - usual) / usual }
}

extension SocialReader {
  /// Trends of the last minutes, the most unusual first. `now`: Unix milliseconds. This reads every use of a tag in the
  /// period, so call it every few seconds and not for every visitor.
  ///
  /// `hidden` finds those of some posts that nobody may see. They have no effect on the result.
  public func trends(
    minutes: Int, now: Int64, limit: Int = 10, hidden: ([PostID]) throws(DatabaseError) -> Set<PostID> = { _ in [] }
  ) throws(DatabaseError) -> [Trend] {
    guard limit > 0 else { return [] }
    return try store.read(.analytics) { rows throws(DatabaseError) in
      try TrendQuery(rows: rows, minutes: Int64(min(max(1, minutes), 120)), now: now).best(limit, hidden)
    }
  }
}

private struct TrendQuery {
  typealias Hidden = ([PostID]) throws(DatabaseError) -> Set<PostID>

  private static let minimumPeople: Int64 = 5
  /// Larger numbers are estimated.
  private static let exactPeople: Int = 1000
  private static let exactUses: Int = 200
  /// Of each earlier hour, only the minutes are read in which a tag would have so many uses at its present rate.
  private static let usesPerHour: Int64 = 500

  let rows: any SinkRows
  let minutes: Int64
  let now: Int64

  private var window: Range<Int64> {
    let end: Int64 = now / AnalyticsTables.minute + 1
    return end - minutes..<end
  }

  func best(_ limit: Int, _ hidden: Hidden) throws(DatabaseError) -> [Trend] {
    var best: [(key: String, trend: Trend)] = []
    for (key, stored) in try candidates() {
      // The stored number is an upper bound of an exact count, but not of an estimate.
      let bound: Double = stored > Self.exactPeople ? .infinity : Trend(tag: key, people: stored, usual: 1).score
      if best.count == limit, (bound, best[limit - 1].key) < (best[limit - 1].trend.score, key) { break }
      let (people, spelling) = try people(using: key, hidden)
      guard people >= Self.minimumPeople else { continue }
      let trend = Trend(tag: spelling, people: people, usual: try usual(of: key, people: people, hidden))
      guard Double(people) > trend.usual else { continue }
      best.append((key, trend))
      best.sort { ($0.trend.score, $1.key) > ($1.trend.score, $0.key) }
      if best.count > limit { best.removeLast() }
    }
    return best.map(\.trend)
  }

  /// The tags that may trend, with their people including hidden ones, the largest first.
  private func candidates() throws(DatabaseError) -> [(key: String, value: Int64)] {
    let sql = "SELECT tag, count(DISTINCT user) FROM tag_use WHERE minute >= ?1 AND minute < ?2 GROUP BY tag"
    let parts: [(String, Int64)] = try rows.all(sql, window.lowerBound, window.upperBound) {
      ($0.text(0), $0.integer(1))
    }
    // All events of a user are in one partition, so we can add the numbers of people.
    let people: [String: Int64] = Dictionary(parts, uniquingKeysWith: +)
    return people.filter { $0.value >= Self.minimumPeople }.sorted { ($0.value, $1.key) > ($1.value, $0.key) }
  }

  private func people(using key: String, _ hidden: Hidden) throws(DatabaseError) -> (count: Int64, spelling: String) {
    let spellings = try uses(of: key, in: [window])
    let posts: [UserID: [PostID]] = Dictionary(grouping: spellings.keys, by: \.author)
    var oldestVisible: [UserID: PostID] = [:]
    func check(_ some: [PostID]) throws(DatabaseError) {
      if some.isEmpty { return }
      for post in Set(some).subtracting(try hidden(some)).sorted(by: >) { oldestVisible[post.author] = post }
    }
    let people = try VisibleCount(of: posts.keys, exactUpTo: Self.exactPeople) { authors throws(DatabaseError) in
      // One post settles it for nearly everybody.
      try check(authors.compactMap { posts[$0]?.min() })
      try check(authors.filter { oldestVisible[$0] == nil }.flatMap { posts[$0, default: []].sorted().dropFirst() })
      return Set(authors.filter { oldestVisible[$0] != nil })
    }
    let visibleSpellings: [String] = people.sample.compactMap { oldestVisible[$0] }.compactMap { spellings[$0] }
    return (Int64(people.count), visibleSpellings.min() ?? key)
  }

  private func usual(of key: String, people: Int64, _ hidden: Hidden) throws(DatabaseError) -> Double {
    let width: Int64 = min(max(1, Self.usesPerHour * minutes / people), 60)
    let currentHour: Int64 = now / AnalyticsTables.hour
    let periods = (currentHour - 24..<currentHour).map { hour -> Range<Int64> in
      // The sampled minutes move, because scheduled posts are periodic.
      let start: Int64 = hour * 60 + (hour * 67) % (61 - width)
      return start..<start + width
    }
    let posts = try uses(of: key, in: periods).keys
    let visible = try VisibleCount(of: posts, exactUpTo: Self.exactUses) { some throws(DatabaseError) in
      Set(some).subtracting(try hidden(some))
    }
    return max(1, visible.count * Double(minutes) / Double(24 * width))
  }

  /// The posts with a tag in these minutes, with their spellings of it.
  private func uses(of key: String, in periods: [Range<Int64>]) throws(DatabaseError) -> [PostID: String] {
    let sql = """
      SELECT user, post, shown FROM tag_use INDEXED BY tag_use_tag
      WHERE tag = ?1 AND minute >= ?2 AND minute < ?3 AND shown <> ''
      """
    var spellings: [PostID: String] = [:]
    try rows.lookUp(sql, periods.map { [key, $0.lowerBound, $0.upperBound] }, isOwn: false) { _, row in
      if let post = row.entry(0) { spellings[post] = row.text(2) }
    }
    return spellings
  }
}
