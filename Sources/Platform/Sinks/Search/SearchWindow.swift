import Database
import Social

/// The period that one search request covers, which bounds its work.
///
/// It is measured in all texts, whether or not they match. With a budget of matches, a user could plant matches up to
/// the limit, and learn from the cursor whether a private post adds one more.
package enum SearchWindow {
  /// How far a window reaches back.
  package enum Reach {
    /// About this many texts of all users.
    case texts(Int)
    /// `authorTexts` texts of one user.
    case author(UserID)
  }

  package static let authorTexts = 1000
  private static let textsWithWords = 500_000
  /// Without words, no index helps to skip comments.
  private static let textsWithoutWords = 100_000

  /// In Unix milliseconds. It is before the cursor, or 0 if the window has all older texts.
  static func start(of search: Search, before: SearchPosition, in rows: any SinkRows) throws(DatabaseError) -> Int64 {
    let end = wholeMinute(before.time)
    let count = search.findsComments ? textsWithWords : textsWithoutWords
    guard var start = try rows.timeOfText(beyond: .texts(count), before: end) else { return 0 }
    if let author = search.author { start = min(start, try rows.timeOfText(beyond: .author(author), before: end) ?? 0) }
    return wholeMinute(start)
  }

  /// Both ends are rounded, because the texts there may be private.
  private static func wholeMinute(_ milliseconds: Int64) -> Int64 { milliseconds - milliseconds % 60_000 }
}
