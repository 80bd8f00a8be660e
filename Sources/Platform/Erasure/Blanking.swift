import JSON
import Language
import Primitives
import Sinks
import Social

/// Takes what users have deleted or replaced out of records. It drops none, so offsets and the log's clock stay.
///
/// | record | what is left |
/// |---|---|
/// | a deleted post and its edits, or a share that has ended | their ids |
/// | a text, attachments or a part of a profile that was replaced | the record with a placeholder |
/// | an event of a deleted account | `Event.remains` |
/// | an invalid record that names a deleted account, or its user's deleted post | nothing |
///
/// Blanking a blanked record changes nothing.
package struct Blanking {
  let deletions: Deletions

  /// Stands for the user of a view or a click, which counts for its post.
  private static let somebody = UserID("erased") ?? .nobody

  package init(_ deletions: Deletions) { self.deletions = deletions }

  /// Those that notify.
  static func mentions(in text: String) -> ArraySlice<Entity> {
    Entity.mentions(in: text).prefix(Sink.maximumMentions)
  }

  /// Nil if the record has nothing to erase.
  package func blank(_ record: StoredRecord, of partition: PartitionName) throws -> StoredRecord? {
    guard !deletions.isEmpty, let value = record.value else { return nil }
    var blank = StoredRecord(offset: record.offset, timestamp: record.timestamp, value: nil)
    switch deletions.check(record, of: partition) {
    case .stub: return nil
    case .unknown: blank.value = try namesDeleted(record) ? Blank.unknown(value) : nil
    case .aside: blank.value = try namesDeleted(record) ? Blank.invalid : nil
    case .event(let event):
      guard event.user != .nobody else { return nil }
      if let end = try deletions.end(of: event.user) {
        let isStub = event.remains == .stub || event.topic == .userActions && record.offset > end
        blank.value = isStub ? Blank.stub(of: event.isImported || record.offset > end ? nil : event) : bare(event)
        blank.key = isStub ? nil : record.key
      } else if try isDeleted(event, record) {
        (blank.key, blank.value) = (record.key, bare(event))
      } else {
        let changes = try replacements(in: event, record)
        guard !changes.isEmpty else { return nil }
        blank = record
        blank.value = Blank.replacing(changes, in: value)
      }
    }
    return blank.value == nil
      || blank.value == value && blank.key == record.key && blank.headers.count == record.headers.count
      ? nil : blank
  }

  /// A share may have words, too, in fields that the platform does not read.
  private func isDeleted(_ event: Event, _ record: StoredRecord) throws -> Bool {
    guard case .share(let post) = event.action else {
      return try event.writing.map { try deletions.isDeleted($0.post) } ?? false
    }
    let stamp = event.stamp(arrival: LogClock.possible(record.timestamp))
    return try deletions.isDeleted(event.postID)
      || deletions.end(ofSharing: post, by: event.user).map { (stamp, record.offset) < $0 } ?? false
  }

  private func bare(_ event: Event) -> [UInt8] {
    Blank.bare(event, user: event.topic == .userActions ? event.user : Self.somebody) {
      Pseudonym.of(key: Entity.key(of: $0))
    }
  }

  private func namesDeleted(_ record: StoredRecord) throws -> Bool {
    guard let (user, posts) = Blank.subjects(of: record.value ?? [], key: record.key) else { return false }
    return try deletions.end(of: user) != nil || posts.contains { try deletions.isDeleted($0) }
  }

  /// The JSON for each field that a newer event has replaced.
  private func replacements(in event: Event, _ record: StoredRecord) throws -> [EventField: [UInt8]] {
    guard let subject = Revision.subject(of: event) else { return [:] }
    var changes: [EventField: [UInt8]] = [:]
    for field in event.replaceableFields {
      guard let newest = try deletions.newest(field, of: subject) else { continue }
      // Analytics ignores imported edits, so for it they replace nothing.
      let isLive = event.writing != nil && !event.isImported
      guard let rival = isLive ? try deletions.newest(field, of: subject, isLive: true) : newest,
        try isReplaced(event, record, by: rival)
      else { continue }
      if field == .attachments {
        // Without attachments, an empty text would be invalid.
        changes[field] = event.attachments == Array("null".utf8) ? nil : Blank.attachments
      } else if let text = event.writing?.text {
        changes[field] = text.isEmpty ? nil : Array(JSON.string(Self.placeholder(for: text, newest)).text().utf8)
      } else {
        changes[field] = Array(#""""#.utf8)
      }
    }
    return changes
  }

  /// Every edit replaces the post's first text. Otherwise the newer stamp wins, and then the later record.
  private func isReplaced(_ event: Event, _ record: StoredRecord, by newest: Deletions.Version) throws -> Bool {
    if event.type == .post || event.type == .comment { return !flaw("an edit leaves the first text") }
    let stamp = event.stamp(arrival: LogClock.possible(record.timestamp))
    if (stamp, record.offset) < (newest.stamp, newest.offset) { return true }
    return try newest.event != event.id && deletions.isRepeated(by: event.user, at: record.offset)
  }

  /// It keeps the mentions that the present text has, too. Otherwise a rebuild would notify them anew.
  private static func placeholder(for text: String, _ newest: Deletions.Version) -> String {
    let kept = mentions(in: text).filter { newest.mentions.contains($0.key[...]) }
    return kept.isEmpty ? Blank.text : kept.map { "@" + $0.text }.joined(separator: " ")
  }
}
