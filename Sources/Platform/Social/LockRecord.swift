import JSON

/// How the log spells a `lock`: as a `suspend` with `"means": "lock"`.
///
/// Release 0.4 skips types that it does not know, so it would publish a private account's posts. It hides those of a
/// suspended account, even in a stream that is open already.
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
