/// What a column of a CSV file, or a member of a JSON object, means.
enum Column: Int, CaseIterable {
  case type, id, user, follower, post, comment, parent, shared, target, text, time, date
  case name, handle, picture, bio, attachments, visibility, privacy, withdrawn, isPublic, state
  /// Set if `published_at` is empty. No name leads to it.
  case unpublished
  /// The one that the user has chosen to say which rows are public.
  case chosen

  /// Its usual names. If a row has several, the first of this list counts.
  var names: [String] {
    switch self {
    case .type: ["type", "event_type", "kind", "action"]
    case .id: ["id", "app_id", "uuid"]
    case .user:
      [
        "user_id", "author_id", "account_id", "actor_id", "from_user_id", "blocker_id", "muter_id", "user", "author",
        "post_author",
      ]
    case .follower: ["follower_id", "follower"]
    case .post: ["post_id", "status_id", "tweet_id"]
    case .comment: ["comment_id"]
    case .parent: ["parent_id", "in_reply_to_id", "in_reply_to_status_id", "reply_to_id", "in_reply_to", "reply_to"]
    case .shared: ["reblog_of_id", "repost_of_id", "retweet_of_id", "retweeted_status_id", "shared_post_id"]
    case .target:
      [
        "target_id", "followee_id", "followed_id", "following_id", "target_account_id", "to_user_id", "blocked_id",
        "muted_id", "target", "followee",
        "followed",
      ]
    case .text: ["full_text", "text", "content", "body", "message", "caption", "post_content"]
    case .time:
      [
        "created_at", "timestamp", "created", "inserted_at", "posted_at", "published_at", "post_date", "datetime",
        "time",
      ]
    case .date: ["date"]
    case .name: ["name", "display_name", "full_name"]
    case .handle: ["handle", "username", "screen_name"]
    case .picture: ["picture", "picture_url", "avatar_url", "avatar"]
    case .bio: ["bio"]
    case .attachments: ["attachments"]
    case .visibility: ["visibility", "audience"]
    case .privacy: ["privacy"]
    case .withdrawn:
      [
        "deleted_at", "discarded_at", "is_deleted", "deleted", "is_private", "private", "protected", "is_draft",
        "draft", "post_password",
      ]
    case .isPublic: ["is_public", "public", "is_published", "published"]
    case .state: ["status", "state", "post_status"]
    case .unpublished, .chosen: []
    }
  }
}

/// Finds the column that a name in a file means. `Created At`, `createdAt` and `created_at` are the same name.
public struct ColumnNames: Sendable {
  private var byName = Dictionary(
    uniqueKeysWithValues: Column.allCases.flatMap { column in
      column.names.enumerated().map { (plain($1), (column: column, rank: $0)) }
    })

  public init() {}

  subscript(name: String) -> (column: Column, rank: Int)? { byName[Self.plain(name)] }

  /// Lets an app's own name mean what a usual one means, or nothing with `ignore`. False if that is no usual name.
  public mutating func add(_ own: String, meaning usual: String) -> Bool {
    byName[Self.plain(own)] = Self()[usual]
    return self[own] != nil || usual == "ignore"
  }

  mutating func choose(_ own: String) { byName[Self.plain(own)] = (.chosen, 0) }

  private static func plain(_ name: String) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }
}

/// The reason why a line cannot be imported.
struct Mistake: Error, Equatable {
  var reason: String

  init(_ reason: String) { self.reason = reason }

  /// A value for a message.
  static func quoted(_ text: String) -> String { "“\(text.prefix(60))\(text.count > 60 ? "…" : "")”" }
}

/// One line of a file, by the meaning of its fields. Empty fields are missing.
struct Row: Equatable {
  private var fields = [String?](repeating: nil, count: Column.allCases.count)
  private var ranks = SIMD32<UInt8>(repeating: .max)

  init() {}

  subscript(column: Column) -> String? { fields[column.rawValue] }

  /// `withdrawn` gets the reason, for a message.
  mutating func set(_ place: (column: Column, rank: Int), to value: String) {
    var text = place.column == .text ? value : Self.trimmed(value)
    var name: String { place.column.names[place.rank] }
    var column = place.column
    switch column {
    case .time where name == "published_at" && (text.isEmpty || Self.isFalse(text)):
      (column, text) = (.unpublished, name)
    case .chosen where text.isEmpty: text = "NULL"
    case _ where text.isEmpty, .parent where Self.isNone(text), .shared where Self.isNone(text): return
    case .privacy where Self.isFalse(text), .withdrawn where Self.isFalse(text), .isPublic where Self.isShown(text):
      return
    // Some apps have the time of publication there.
    case .isPublic where text.count(where: \.isNumber) >= 4 && !Self.isFalse(text):
      return set((.time, Column.time.names.count - 1), to: text)
    // One of these columns is enough to keep a row out.
    case .withdrawn, .isPublic,
      .state where Self.hiddenStates.contains(text.lowercased()):
      (column, text) = (.withdrawn, "\(name) is \(Mistake.quoted(text))")
    default: break
    }
    guard place.rank < ranks[column.rawValue] else { return }
    fields[column.rawValue] = text
    ranks[column.rawValue] = UInt8(clamping: place.rank)
  }

  /// A visibility that is not public.
  var audience: String? {
    [self[.visibility], self[.privacy]].compactMap(\.self).first { !["public", "everyone"].contains($0.lowercased()) }
  }

  /// A state that may mean that the row is hidden.
  var unknownState: String? {
    self[.state].flatMap { Self.shownStates.contains($0.lowercased()) ? nil : $0 }
  }

  /// Whether the field came by a name such as `author`, which does not say that it is an id.
  func mayBeHandle(_ column: Column) -> Bool {
    ranks[column.rawValue] != .max && !column.names[Int(ranks[column.rawValue])].hasSuffix("_id")
  }

  private static let hiddenStates: Set = [
    "draft", "auto-draft", "future", "scheduled", "pending", "private", "hidden", "deleted", "removed", "trash", "spam",
    "suspended", "banned",
    // WordPress keeps all versions of a post with this state, also those of drafts.
    "inherit",
  ]

  private static let shownStates: Set = [
    "accepted", "active", "approved", "confirmed", "edited", "enabled", "followed", "following", "liked", "live",
    "mutual", "normal", "ok", "open",
    "posted", "public", "publish", "published", "sent", "visible",
  ]

  /// Spreadsheets write these in their users' languages.
  private static let (trues, falses): (Set, Set) = (
    [
      "true", "t", "1", "1.0", "yes", "y", "on", "wahr", "vrai", "verdadero", "verdadeiro", "vero", "waar", "истина",
      "ja",
    ],
    ["false", "f", "no", "n", "off", "falsch", "faux", "falso", "onwaar", "ложь", "nein"]
  )

  private static func isShown(_ text: String) -> Bool {
    trues.contains(text.lowercased()) || shownStates.contains(text.lowercased())
  }

  /// MySQL, Go and .NET have their first date for “never”.
  private static func isFalse(_ text: String) -> Bool {
    falses.contains(text.lowercased()) || isNone(text) || text.hasPrefix("0000-00-00") || text.hasPrefix("0001-01-01")
  }

  private static func isNone(_ text: String) -> Bool {
    ["0", "0.0", "None", "NaN", "nan", "NaT", "NA", "nil"].contains(text)
  }

  /// Other control characters stay, so that an id with one is rejected and not changed.
  private static func trimmed(_ value: String) -> String {
    func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0d).contains(byte) }
    var bytes = value.utf8.drop(while: isBlank)
    while bytes.last.map(isBlank) == true { bytes = bytes.dropLast() }
    return String(Substring(bytes))
  }

  /// For a row that must wait on disk. No UTF-8 has the byte 0xff.
  var bytes: [UInt8] { Array(fields.map { Array(($0 ?? "").utf8) }.joined(separator: [0xff])) }

  init(bytes: UnsafeRawBufferPointer) {
    for (index, field) in bytes.split(separator: 0xff, omittingEmptySubsequences: false).enumerated()
    where !field.isEmpty && index < fields.count {
      fields[index] = String(decoding: field, as: UTF8.self)
    }
  }
}

/// Finds the rows in a file's text, which arrives in pieces.
protocol RowSplitter {
  /// Calls `take` with each complete row at the start of `text`, and the number of its first line. Returns how many
  /// bytes it has used. Throws if the whole file is wrong.
  mutating func split(
    _ text: UnsafeBufferPointer<UInt8>, isEnd: Bool, _ take: (Int, Result<Row, Mistake>) -> Void
  ) throws(Mistake) -> Int
  /// What people should know about how the file was read.
  var notes: [String] { get }
}

extension RowSplitter {
  /// Longer rows are rejected without being held in memory.
  static var longestRow: Int { 1 << 20 }

  static func note(ignoring names: some Collection<String>) -> [String] {
    names.isEmpty ? [] : ["these fields are not imported: \(names.map(Mistake.quoted).joined(separator: ", "))"]
  }
}
