import JSON
import Language
import Primitives
import Sinks
import Social

/// Takes what was deleted or replaced out of records. It drops no record, so offsets and the log's clock stay.
///
/// | record | what is left |
/// |---|---|
/// | a deleted post and its edits, or a share that has ended | their ids |
/// | a deletion, a final takedown or an `unshare` | the fields of its type, without the app's own |
/// | a text, attachments or a part of a profile that was replaced | the record with a placeholder |
/// | a report that is imported, whose `Evidence` has expired, or whose post has a final takedown | the record without the evidence |
/// | an event of a deleted account | `Event.remains` |
/// | an invalid record that names a deleted account, or its user's deleted post | nothing |
///
/// Blanking a blanked record changes nothing.
package struct Blanking {
  let deletions: Deletions
  /// The time by which evidence expires, in Unix milliseconds.
  private let now: Int64

  /// Stands for the user of a view or a click, which counts for its post.
  private static let somebody = UserID("erased") ?? .nobody

  package init(_ deletions: Deletions, now: Int64) {
    self.deletions = deletions
    self.now = now
  }

  /// The mentions in a text that cause notifications.
  static func notifyingMentions(in text: String) -> ArraySlice<Entity> {
    Entity.mentions(in: text).prefix(Sink.maximumMentions)
  }

  /// What erasure leaves of a record. Nil if the record stays as it is.
  package func blank(_ record: StoredRecord, of partition: PartitionName) throws -> StoredRecord? {
    guard !deletions.isEmpty, let value = record.value else { return nil }
    let blank: StoredRecord? =
      switch deletions.check(record, of: partition) {
      case .event(let event): try remains(of: event, in: record, value: value)
      case .stub: nil
      case .unknown: try namesSomethingDeleted(record) ? record.reduced(to: Blank.unknown(value), key: nil) : nil
      case .aside: try hasDeletedWords(invalid: record) ? record.reduced(to: Blank.invalid, key: nil) : nil
      }
    guard let blank else { return nil }
    invariant(blank.offset == record.offset && blank.timestamp == record.timestamp, "a blanked record keeps its place")
    let isUnchanged = blank.value == value && blank.key == record.key && blank.headers.count == record.headers.count
    return isUnchanged ? nil : blank
  }

  private func remains(of event: Event, in record: StoredRecord, value: [UInt8]) throws -> StoredRecord? {
    guard event.user != .nobody else { return nil }
    if let end = try deletions.deletionOffset(of: event.user) {
      return try remains(of: event, in: record, accountDeletedAt: end)
    }
    if try hasDeletedPost(event, record) { return record.reduced(to: bare(event), key: record.key) }
    // An app may send the post's whole row with its deletion.
    var mayRepeatPost = event.removal != nil || event.type == .unshare
    if flaw("a deletion keeps its own fields") { mayRepeatPost = false }
    if mayRepeatPost {
      return Blank.withoutOwnFields(event, value: value).map { record.reduced(to: $0, key: record.key) }
    }
    var changes = try placeholders(for: event, record)
    if try hasOutdatedEvidence(event, record) { changes[.evidence] = Evidence.nothing }
    guard !changes.isEmpty else { return nil }
    var blank = record
    blank.value = Blank.replacing(changes, in: value)
    return blank
  }

  // MARK: - Deleted accounts and posts

  /// `end` is the offset of the deletion in `user-actions`.
  private func remains(of event: Event, in record: StoredRecord, accountDeletedAt end: Int64) throws -> StoredRecord {
    // After the deletion, the sinks take only decisions, because these still close reports.
    let isIgnored = event.topic == .userActions && record.offset > end && event.ruling == nil
    if isIgnored { return record.reduced(to: Blank.stub(of: nil), key: nil) }
    switch event.remains {
    case .stub: return record.reduced(to: Blank.stub(of: event.isImported ? nil : event), key: nil)
    case .ids:
      var kept = event
      if try hasOutdatedEvidence(event, record) { kept.evidence = Evidence.nothing }
      return record.reduced(to: bare(kept), key: record.key)
    }
  }

  /// Whether the event has written a post, comment or share that is gone. A share may have words in the app's own fields.
  private func hasDeletedPost(_ event: Event, _ record: StoredRecord) throws -> Bool {
    if let written = event.writing?.post { return try deletions.isDeleted(written) }
    guard case .share(let post) = event.action else { return false }
    if try deletions.isDeleted(event.postID) { return true }
    guard let unshare = try deletions.newestUnshare(of: post, by: event.user) else { return false }
    return record.rank(of: event) < unshare
  }

  private func bare(_ event: Event) -> [UInt8] {
    Blank.bare(event, user: event.topic == .userActions ? event.user : Self.somebody) {
      Pseudonym.of(key: Entity.key(of: $0))
    }
  }

  private func namesSomethingDeleted(_ record: StoredRecord) throws -> Bool {
    guard let (user, posts) = Blank.subjects(of: record.value ?? [], key: record.key) else { return false }
    return try deletions.deletionOffset(of: user) != nil || posts.contains { try deletions.isDeleted($0) }
  }

  /// A report that the sinks have quarantined, for example for a wrong clock, has its evidence nevertheless.
  private func hasDeletedWords(invalid record: StoredRecord) throws -> Bool {
    if let event = try? Event(json: record.value ?? []), try hasOutdatedEvidence(event, record) { return true }
    return try namesSomethingDeleted(record)
  }

  // MARK: - Evidence

  /// Whether the event is a report whose evidence must go. Nothing that the reported user does has this effect.
  private func hasOutdatedEvidence(_ event: Event, _ record: StoredRecord) throws -> Bool {
    guard let evidence = event.evidence, evidence != Evidence.nothing else { return false }
    var hasExpired = record.arrival + Evidence.lifeMilliseconds <= now
    if flaw("evidence is kept for ever") { hasExpired = false }
    // No moderator gets the evidence of an imported report, so there is no reason to keep it.
    if hasExpired || event.isImported { return true }
    guard let post = event.about else { return false }
    if flaw("a deletion erases the evidence") { return try deletions.isDeleted(post) }
    if flaw("a final takedown leaves the evidence") { return false }
    return try deletions.hasFinalTakedown(post)
  }

  // MARK: - Replaced values

  /// The new JSON for each field that a newer event has replaced.
  private func placeholders(for event: Event, _ record: StoredRecord) throws -> [EventField: [UInt8]] {
    guard let subject = Revision.subject(of: event) else { return [:] }
    // Analytics ignores imported edits. So they replace nothing that was written on the platform.
    let ignoresImports = event.writing != nil && !event.isImported
    var changes: [EventField: [UInt8]] = [:]
    for field in event.replaceableFields {
      guard let present = try deletions.newest(field, of: subject, in: .all) else { continue }
      let rival = ignoresImports ? try deletions.newest(field, of: subject, in: .withoutImports) : present
      guard let rival, try isReplaced(event, record, by: rival) else { continue }
      changes[field] = Self.placeholder(for: field, of: event, present: present)
    }
    return changes
  }

  private func isReplaced(_ event: Event, _ record: StoredRecord, by newest: Deletions.Version) throws -> Bool {
    // Every edit replaces the post's first text, whatever its stamp.
    if event.type == .post || event.type == .comment {
      if flaw("an edit leaves the first text") { return false }
      return true
    }
    if record.rank(of: event) < newest.rank { return true }
    return try newest.event != event.id && deletions.isRepeated(by: event.user, at: record.offset)
  }

  /// The JSON that stands for a replaced value. Nil if the value is empty already.
  private static func placeholder(for field: EventField, of event: Event, present: Deletions.Version) -> [UInt8]? {
    // Attachments become an empty list. With `null`, a post without a text would be invalid.
    if field == .attachments { return event.attachments == Array("null".utf8) ? nil : Blank.attachments }
    guard let text = event.writing?.text else { return Array(#""""#.utf8) }
    if text.isEmpty { return nil }
    // The mentions that the present text also has stay. Otherwise a rebuild would notify these users anew.
    let kept = notifyingMentions(in: text).filter { present.mentions.contains($0.key[...]) }
    let rest = kept.isEmpty ? Blank.text : kept.map { "@" + $0.text }.joined(separator: " ")
    return Array(JSON.string(rest).text().utf8)
  }
}

extension StoredRecord {
  /// A record in the same place, with only this value and this key.
  fileprivate func reduced(to value: [UInt8], key: [UInt8]?) -> StoredRecord {
    StoredRecord(offset: offset, timestamp: timestamp, key: key, value: value)
  }
}
