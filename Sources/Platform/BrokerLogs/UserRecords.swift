import Erasure
import JSON
import Sinks
import Social

/// A user's records in the platform's topics, as the next erasure will leave them. Calls block.
///
/// It reads the log and not the results, so it has every type of event, and the app's own fields.
package struct UserRecords {
  package struct TooLarge: Error {}

  private var records: [(partition: PartitionName, record: StoredRecord)] = []
  /// False if `user-actions` has lost its first records.
  package private(set) var isComplete = true

  package init(of user: UserID, in logs: any Logs, counts: PartitionCounts, maximumBytes: Int) throws {
    let deletions = try Deletions(counts: counts)
    let own = PartitionName(.userActions, user.partition(of: counts[.userActions]))
    // Views and clicks are in the partitions of their posts.
    let others = (0..<counts[.contentInteractions]).map { PartitionName(.contentInteractions, $0) }
    let name = user.description
    var bytes = 0
    for partition in [own] + others {
      var log = try EventLog(partition, in: logs)
      let end = max(log.start, try logs.offset(of: .events(partition), at: .stable))
      let isWhole = try log.each(in: log.first..<end) { record in
        guard Self.mayHave(name, record), Self.isOwn(record, user) else { return }
        // What a report has kept is for moderators alone.
        let value = record.value.map(Evidence.removed)
        bytes += value?.count ?? 0
        guard bytes <= maximumBytes else { throw TooLarge() }
        if partition == own { try deletions.note(record, of: own) }
        records.append(
          (partition, StoredRecord(offset: record.offset, timestamp: record.timestamp, value: value)))
      }
      if partition == own { isComplete = isWhole && log.isWhole }
    }
    let blanking = Blanking(deletions, now: 0)
    records = try records.map { ($0, try blanking.blank($1, of: $0) ?? $1) }.filter { Self.isOwn($1, user) }
  }

  /// Each is a JSON object.
  package var values: [[UInt8]] { records.compactMap(\.record.value).map { Self.sanction(in: $0) ?? $0 } }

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

  /// It spares most records the parser. JSON can also write a name with escapes.
  private static func mayHave(_ name: String, _ record: StoredRecord) -> Bool {
    record.value?.withUnsafeBytes { $0.has(name) || $0.has("\\") } ?? false
  }

  /// Invalid records count, too, if they are JSON objects that name the user.
  private static func isOwn(_ record: StoredRecord, _ user: UserID) -> Bool {
    guard let value = record.value else { return false }
    if let event = try? Event(json: value) { return event.user == user && (event.isInCopy || event.sanction != nil) }
    return Blank.isObject(value) && Blank.subjects(of: value, key: nil)?.user == user
  }
}
