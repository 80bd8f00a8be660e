import Database
import JSON
import Signatures
import Social

/// A hash of what an event says. It tells a retry from another event with the same id.
///
/// A retry has the same digest even if its client has written the JSON anew, with other spaces or another order of
/// fields. The hash is a part of SHA-256, because a user must not be able to find two texts with the same digest.
package struct EventDigest: Hashable, Sendable {
  private let first: UInt64
  private let second: UInt64

  package init(of event: Event) {
    var event = event
    event.evidence = nil
    event.attachments = event.attachments.map(Self.normalized)
    self = HashFunction.sha256.hash(event.json).withUnsafeBytes { EventDigest(stored: $0, at: 0) }
  }

  /// Reads the 16 bytes from `start` on.
  package init(stored bytes: UnsafeRawBufferPointer, at start: Int) {
    first = bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self)
    second = bytes.loadUnaligned(fromByteOffset: start + 8, as: UInt64.self)
  }

  package func withStoredBytes(_ body: (UnsafeRawBufferPointer) -> Void) { withUnsafeBytes(of: (first, second), body) }

  private static func normalized(_ text: [UInt8]) -> [UInt8] {
    guard let value = try? JSON(parsing: String(decoding: text, as: UTF8.self)) else { return text }
    return Array(sorted(value).text().utf8)
  }

  private static func sorted(_ value: JSON) -> JSON {
    switch value {
    case .array(let elements): .array(elements.map(sorted))
    case .object(let members): .object(members.sorted { $0.0 < $1.0 }.map { ($0.0, sorted($0.1)) })
    case .null, .bool, .integer, .number, .string: value
    }
  }
}

extension Event {
  /// Whether the timeline's results keep the event's id with its digest.
  package var claimsItsID: Bool { topic == .userActions && !isImported }
}

extension Sink {
  /// The digest that this sink stores beside an event's id. One sink that gets all actions of users is enough.
  package func digest(of event: Event) -> EventDigest? { self == .timeline ? EventDigest(of: event) : nil }
}

extension SocialReader {
  /// The digests of those events that have no effect, because another event had their id first. Blocks.
  package func withUsedIDs(among events: [Event]) throws(DatabaseError) -> Set<EventDigest> {
    let events = events.filter(\.claimsItsID)
    guard !events.isEmpty else { return [] }
    let stored = try store.read(.timeline) { rows throws(DatabaseError) in try rows.firstDigests(forIDsOf: events) }
    var found: Set<EventDigest> = []
    for case (let event, let first?) in zip(events, stored) {
      let digest = EventDigest(of: event)
      if digest != first, try !isErased(event, leaving: first) { found.insert(digest) }
    }
    return found
  }

  /// Whether a digest is that of what erasure has left of this event, after its post's deletion. Rebuilt results have no
  /// other. A refusal would tell the client to publish the deleted text under a new id.
  private func isErased(_ event: Event, leaving digest: EventDigest) throws(DatabaseError) -> Bool {
    guard let post = event.writing?.post, let blank = try? Event(json: Blank.bare(event, user: event.user) { $0 }),
      EventDigest(of: blank) == digest
    else { return false }
    return try store.read(.timeline) { rows throws(DatabaseError) in
      let sql = "SELECT 1 FROM amend WHERE user = ?1 AND id = ?2 AND text IS NULL"
      return try !rows.own(sql, post.author, post.id, read: { _ in true }).isEmpty
    }
  }
}

extension Set<EventDigest> {
  package func contains(_ event: Event) -> Bool { !isEmpty && contains(EventDigest(of: event)) }
}
