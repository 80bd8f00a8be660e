import JSON

/// How the log spells a `lock`: as a `suspend` with `"means": "lock"`.
///
/// A reader of the log that knows no locks then hides the account, instead of publishing its posts.
enum LockRecord {
  private static let moderator = "streamsocial lock"
  private static let reason = "This account is private. Do not unsuspend it: upgrade, and rebuild the results."

  static func value(of event: Event) -> [UInt8] {
    var members: [(String, JSON)] = [
      ("id", event.id.description.json), ("type", "suspend"), ("means", "lock"), ("target_id", event.user.json),
      ("user_id", moderator.json), ("reason", reason.json),
    ]
    if event.keepsFollowers { members.append((EventField.keepFollowers.rawValue, true.json)) }
    if event.isImported { members.append(("imported", true.json)) }
    return Array(JSON.object(members).text().utf8)
  }

  /// Whether the members of a `suspend` stand for a lock.
  static func matches(_ members: EventMembers) -> Bool { (try? members.keyword(.means)) == "lock" }
}
