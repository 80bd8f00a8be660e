import Database
import Language
import Primitives
import Social

/// Counts events of all topics by their own time, so late events count in the right period.
final class AnalyticsTables: SinkTables {
  static let minute: Int64 = 60_000
  static let hour: Int64 = 60 * minute
  static let day: Int64 = 24 * hour
  /// How long single uses of tags are kept. Everything else is kept for 7 days.
  static let tagMemory = day + 2 * hour
  static let memory = 7 * day
  /// The most tags of a post that count, so that a single post cannot flood the trends.
  static let maximumTags = 10

  /// A count in a minute, hour or day.
  private struct Key<Subject: Hashable>: Hashable {
    var time: Int64
    var subject: Subject
  }

  private let count: any RowWrite
  private let see: any RowWrite
  private let view: any RowWrite
  private let deleteTags: any RowWrite
  private let useTag: any RowWrite
  /// What `flush` must add. Most events repeat a key of their batch.
  private var amounts: [Key<EventType>: Int64] = [:]
  private var views: [Key<PostID>: Int64] = [:]
  private var active: Set<Key<UserID>> = []

  init(_ prepare: Prepare) throws(DatabaseError) {
    count = try prepare(.add(to: "amount", "minute", "type", "text"))
    see = try prepare(.seeUser)
    view = try prepare(.add(to: "views", "hour", "post", "bytea"))
    deleteTags = try prepare(.deleteTags)
    useTag = try prepare(.useTag)
  }

  static func expiries(now: Int64) -> [(table: String, column: String, oldest: Int64)] {
    let oldest = now - memory
    return [
      ("tag_use", "minute", (now - tagMemory) / minute), ("amount", "minute", oldest / minute),
      ("views", "hour", oldest / hour), ("active", "day", oldest / day), ("crowd", "day", oldest / day),
    ]
  }

  func count(_ change: Change) {
    let event = change.event
    if event.isImported { return }
    let time = flaw("events are counted when they arrive") ? change.arrival : event.id.milliseconds
    amounts[Key(time: time / Self.minute, subject: event.type), default: 0] += 1
    switch event.action {
    case .view(let post, _): views[Key(time: time / Self.hour, subject: post), default: 0] += 1
    case .click, .save, .react, .system, .rule: break
    // These events are in their user's partition, so they are deleted together with the account.
    default: active.insert(Key(time: time / Self.day, subject: event.user))
    }
  }

  func apply(_ change: Change) throws(DatabaseError) {
    let type = change.event.type
    if type == .delete || type == .edit, let post = change.event.about {
      deleteTags.bind(keyOf: post)
      try deleteTags.run()
    }
    guard let (post, text) = change.event.writing else { return }
    for tag in Entity.tags(in: text).prefix(Self.maximumTags) {
      useTag.bind(1, post.id.milliseconds / Self.minute)
      useTag.bind(2, tag.key)
      useTag.bind(3, post.author)
      useTag.bind(4, post.id)
      useTag.bind(5, tag.shown)
      try useTag.run()
    }
  }

  func flush() throws(DatabaseError) {
    for (key, number) in amounts {
      count.bind(1, key.time)
      count.bind(2, key.subject.rawValue)
      count.bind(3, number)
      try count.run()
    }
    for (key, number) in views {
      view.bind(1, key.time)
      view.bind(2, key.subject)
      view.bind(3, number)
      try view.run()
    }
    for key in active {
      see.bind(1, key.subject)
      see.bind(2, key.time)
      try see.run()
    }
    discard()
  }

  func discard() { (amounts, views, active) = ([:], [:], []) }
}
