import Database
import Social

extension SocialReader {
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
