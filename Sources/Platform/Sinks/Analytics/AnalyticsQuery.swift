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
  public func trends(minutes: Int, now: Int64, limit: Int = 10) throws(DatabaseError) -> [Trend] {
    let minutes = Int64(min(max(1, minutes), 120))
    return try read(.analytics) { files throws(DatabaseError) in
      var people: [String: Int64] = [:]
      var before: [String: Int64] = [:]
      var shown: [String: String] = [:]
      let first = now / AnalyticsTables.minute - minutes + 1
      let hour = now / AnalyticsTables.hour
      for file in files where file.partition.topic == .userActions {
        // All events of a user are in one file, so we can add the numbers of people.
        let uses = try file.statement(
          "SELECT tag, count(DISTINCT user), min(shown) FROM tag_use WHERE minute >= ? AND minute < ? GROUP BY tag")
        uses.bind(1, first)
        uses.bind(2, first + minutes)
        try uses.eachRow {
          let key = uses.text(0)
          people[key, default: 0] += uses.integer(1)
          shown[key] = min(shown[key] ?? uses.text(2), uses.text(2))
        }
        let hours = try file.statement("SELECT tag, sum(n) FROM tag_hour WHERE hour >= ? AND hour < ? GROUP BY tag")
        hours.bind(1, hour - 24)
        hours.bind(2, hour)
        try hours.eachRow { () throws(DatabaseError) in before[hours.text(0), default: 0] += hours.integer(1) }
      }
      return Self.trends(people, before, minutes: minutes, limit: limit).map {
        Trend(tag: shown[$0.tag] ?? $0.tag, people: $0.people, usual: $0.usual)
      }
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
    try read(.analytics) { files throws(DatabaseError) in
      var counts: [String: Int64] = [:]
      for file in files {
        let rows = try file.statement("SELECT type, sum(n) FROM amount WHERE minute > ? AND minute <= ? GROUP BY type")
        rows.bind(1, now / AnalyticsTables.minute - Int64(min(max(1, minutes), 10_080)))
        rows.bind(2, now / AnalyticsTables.minute)
        try rows.eachRow { () throws(DatabaseError) in counts[rows.text(0), default: 0] += rows.integer(1) }
      }
      return counts
    }
  }
}
