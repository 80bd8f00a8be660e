import Erasure
import JSON
import Sinks
import Social

/// A user's records in the platform's topics, as the next erasure will leave them.
///
/// It reads the log and not the results, so it has every type of event, and the app's own fields.
package struct UserRecords: Sendable {
  package struct TooLarge: Error {}

  let user: UserID
  /// The partition with the user's actions.
  package let own: PartitionName
  private let counts: PartitionCounts
  private var records: [PartitionName: [StoredRecord]] = [:]
  private(set) var bytes = 0
  /// False if `user-actions` has lost records, or may have.
  package internal(set) var isComplete = true
  /// Whether the ACLs hide the archive, and the journal shows no erasure. The results may still know of one.
  package internal(set) var isArchiveHidden = false

  init(of user: UserID, counts: PartitionCounts) {
    self.user = user
    self.counts = counts
    own = PartitionName(.userActions, user.partition(of: counts[.userActions]))
  }

  /// Views and clicks are in the partitions of their posts.
  var partitions: [PartitionName] {
    [own] + (0..<counts[.contentInteractions]).map { PartitionName(.contentInteractions, $0) }
  }

  /// Records may come in any order.
  mutating func add(_ record: StoredRecord, of partition: PartitionName) {
    // A report's evidence is for moderators alone.
    let value = record.value.map(Evidence.removed)
    bytes += value?.count ?? 0
    records[partition, default: []].append(
      StoredRecord(offset: record.offset, timestamp: record.timestamp, value: value))
  }

  /// Each is a JSON object. Blocks.
  package func values() throws -> [[UInt8]] {
    let sorted = records.mapValues { $0.sorted { $0.offset < $1.offset } }
    let deletions = try Deletions(counts: counts)
    for record in sorted[own] ?? [] { try deletions.note(record, of: own) }
    let blanking = Blanking(deletions, now: 0)
    var values: [[UInt8]] = []
    var seen: Set<EventDigest> = []
    for partition in partitions {
      for record in sorted[partition] ?? [] {
        let blanked = try blanking.blank(record, of: partition) ?? record
        guard let value = blanked.value, Self.owner(of: blanked) == user else { continue }
        // A retry or a repeated import stores an event again.
        if let event = try? Event(json: value), !seen.insert(EventDigest(of: event)).inserted { continue }
        values.append(Self.sanction(in: value) ?? value)
      }
    }
    return values
  }

  /// A moderator's decision or a lock, without the moderator and the reason.
  private static func sanction(in value: [UInt8]) -> [UInt8]? {
    guard let event = try? Event(json: value) else { return nil }
    if event.type == .lock { return event.clientJSON }
    guard let target = event.sanction?.target else { return nil }
    let subject = target.post.map { ("post_id", $0.description.json) } ?? ("target_id", target.user.json)
    var members = [("id", event.id.description.json), ("type", event.type.rawValue.json), subject]
    if let statement = event.ruling?.statement { members.append(("statement", statement.json)) }
    if let until = event.ruling?.until { members.append(("until", until.json)) }
    if event.removal != nil { members.append(("erase", true)) }
    return Array(JSON.object(members).text().utf8)
  }

  /// The user whose export has the record. Invalid records count, too, if they are JSON objects that name a user.
  static func owner(of record: StoredRecord) -> UserID? {
    guard let value = record.value else { return nil }
    if let event = try? Event(json: value) { return event.isInCopy || event.sanction != nil ? event.user : nil }
    return Blank.isObject(value) ? Blank.subjects(of: value, key: nil)?.user : nil
  }
}
