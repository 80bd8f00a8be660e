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
  /// The smallest number of people for a trend.
  static let trendingPeople: Int64 = 5

  /// Trends of the last minutes, the most unusual first. `now`: Unix milliseconds. This reads every use of a tag in the
  /// period, so call it every few seconds and not for every visitor.
  ///
  /// `hidden` finds those of some posts that nobody may see. They do not count.
  public func trends(
    minutes: Int, now: Int64, limit: Int = 10, hidden: ([PostID]) throws(DatabaseError) -> Set<PostID> = { _ in [] }
  ) throws(DatabaseError) -> [Trend] {
    let minutes = Int64(min(max(1, minutes), 120))
    let (first, hour) = (now / AnalyticsTables.minute - minutes + 1, now / AnalyticsTables.hour)
    return try store.read(.analytics) { rows throws(DatabaseError) in
      // All events of a user are in one partition, so we can add the numbers of people.
      let uses = try rows.all(
        "SELECT tag, count(DISTINCT user), min(shown) FROM tag_use WHERE minute >= ?1 AND minute < ?2 GROUP BY tag",
        first, first + minutes
      ) { (tag: $0.text(0), people: $0.integer(1), shown: $0.text(2)) }
      var people = Dictionary(uses.map { ($0.tag, $0.people) }, uniquingKeysWith: +)
      let shown = Dictionary(uses.map { ($0.tag, $0.shown) }, uniquingKeysWith: min)
      let before = try rows.all(
        "SELECT tag, CAST(sum(n) AS bigint) FROM tag_hour WHERE hour >= ?1 AND hour < ?2 GROUP BY tag", hour - 24, hour
      ) { ($0.text(0), $0.integer(1)) }
      let usual = Dictionary(before, uniquingKeysWith: +)
      var checked: Set<String> = []
      while true {
        let trends = Self.trends(people, usual, minutes: minutes, limit: limit)
        let tags = Array(trends.map(\.tag).filter { !checked.contains($0) }.prefix(Self.tagsOfAQuery))
        if tags.isEmpty { return trends.map { Trend(tag: shown[$0.tag] ?? $0.tag, people: $0.people, usual: $0.usual) } }
        checked.formUnion(tags)
        for (tag, posts) in try Self.uses(of: tags, in: first..<first + minutes, rows) {
          people[tag] = try Self.visiblePeople(among: posts, hidden: hidden)
        }
      }
    }
  }

  private static let tagsOfAQuery = 64
  /// The most people of a tag, and the most posts of each, whose visibility is checked.
  private static let checkedPeople = 200
  private static let checkedPosts = 10

  private static func uses(of tags: [String], in minutes: Range<Int64>, _ rows: any SinkRows) throws(DatabaseError)
    -> [String: [PostID]]
  {
    let list = (0..<tagsOfAQuery).map { "?\($0 + 3)" }.joined(separator: ", ")
    var key: [any QueryValue] = [minutes.lowerBound, minutes.upperBound]
    for place in 0..<tagsOfAQuery { key.append(tags[place % tags.count]) }
    var uses: [String: [PostID]] = [:]
    let sql = "SELECT user, post, tag FROM tag_use WHERE minute >= ?1 AND minute < ?2 AND tag IN (\(list))"
    try rows.lookUp(sql, [key], isOwn: false) { _, row in
      if let post = row.entry(0) { uses[row.text(2), default: []].append(post) }
    }
    return uses
  }

  /// The number of people with a post that is not hidden. Beyond `checkedPeople`, it is estimated from an even sample.
  private static func visiblePeople(among posts: [PostID], hidden: ([PostID]) throws(DatabaseError) -> Set<PostID>)
    throws(DatabaseError) -> Int64
  {
    var authors: Set<UserID> = []
    let firsts = posts.filter { authors.insert($0.author).inserted }
    let size = min(firsts.count, checkedPeople)
    // One post settles it for nearly everybody.
    let doubtful = try Set(hidden((0..<size).map { firsts[$0 * firsts.count / size] }).map(\.author))
    if doubtful.isEmpty { return Int64(firsts.count) }
    let lists = Dictionary(grouping: posts.filter { doubtful.contains($0.author) }, by: \.author).values
      .map { $0.suffix(checkedPosts) }
    let found = try hidden(Array(lists.joined()))
    let visible = Int64(size - lists.count { $0.allSatisfy(found.contains) })
    // An estimate alone must not make a trend of a tag that is nearly private.
    return visible < trendingPeople ? visible : visible * Int64(firsts.count) / Int64(size)
  }

  /// How often a post was viewed in each hour of the last 7 days, the oldest first. Hours without views are missing.
  public func views(of post: PostID, now: Int64) throws(DatabaseError) -> [(time: Int64, views: Int64)] {
    // The table is ordered by hours, and a list of them spares reading other posts' rows. Clocks may be ahead.
    let hours = (-1..<AnalyticsTables.memory / AnalyticsTables.hour).map { "?2 + (\(-$0))" }.joined(separator: ", ")
    return try store.read(.analytics) { rows throws(DatabaseError) in
      let found = try rows.all("SELECT hour, n FROM views WHERE post = ?1 AND hour IN (\(hours))", post, now / AnalyticsTables.hour) {
        (time: $0.integer(0) * AnalyticsTables.hour, views: $0.integer(1))
      }
      return found.sorted { $0.time < $1.time }
    }
  }

  static func trends(_ people: [String: Int64], _ before: [String: Int64], minutes: Int64, limit: Int) -> [Trend] {
    let trends = people.filter { $0.value >= trendingPeople }.map { tag, people in
      Trend(tag: tag, people: people, usual: max(1, Double(before[tag] ?? 0) * Double(minutes) / (24 * 60)))
    }
    let rising = trends.filter { Double($0.people) > $0.usual }
    return Array(rising.sorted { ($0.score, $1.tag) > ($1.score, $0.tag) }.prefix(max(0, limit)))
  }

  /// How often each type of event happened in the last minutes, including the current one.
  public func counts(minutes: Int, now: Int64) throws(DatabaseError) -> [String: Int64] {
    let last = now / AnalyticsTables.minute
    return try store.read(.analytics) { rows throws(DatabaseError) in
      let sums = try rows.all(
        "SELECT type, CAST(sum(n) AS bigint) FROM amount WHERE minute > ?1 AND minute <= ?2 GROUP BY type",
        last - Int64(min(max(1, minutes), 10_080)), last
      ) { ($0.text(0), $0.integer(1)) }
      return Dictionary(sums, uniquingKeysWith: +)
    }
  }

  /// How many users were active on each day (UTC) that the last minutes touch, the oldest first.
  public func activeUsers(minutes: Int, now: Int64) throws(DatabaseError) -> [(time: Int64, users: Int64)] {
    let first = (now - Int64(minutes - 1) * AnalyticsTables.minute) / AnalyticsTables.day
    return try store.read(.analytics) { rows throws(DatabaseError) in
      let found = try rows.all(
        "SELECT day, n FROM crowd WHERE day >= ?1 AND day <= ?2 AND n > 0", first, now / AnalyticsTables.day
      ) { ($0.integer(0) * AnalyticsTables.day, $0.integer(1)) }
      return Dictionary(found, uniquingKeysWith: +).sorted { $0.key < $1.key }.map { (time: $0.key, users: $0.value) }
    }
  }
}
