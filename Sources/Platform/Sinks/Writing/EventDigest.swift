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
    event.gatewayStamp = nil
    event.gatewayArrival = nil
    event.attachments = event.attachments.map(Self.normalized)
    self = HashFunction.sha256.hash(event.json).withUnsafeBytes { EventDigest(stored: $0, at: 0) }
  }

  /// Reads the 16 bytes from `start` on.
  package init(stored bytes: UnsafeRawBufferPointer, at start: Int) {
    first = bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self)
    second = bytes.loadUnaligned(fromByteOffset: start + 8, as: UInt64.self)
  }

  package func withStoredBytes(_ body: (UnsafeRawBufferPointer) -> Void) { withUnsafeBytes(of: (first, second), body) }

  fileprivate static func normalized(_ text: [UInt8]) -> [UInt8] {
    guard let value = try? JSON(parsing: String(decoding: text, as: UTF8.self)) else { return text }
    return Array(sorted(value).text().utf8)
  }

  private static func sorted(_ value: JSON) -> JSON {
    switch value {
    case .array(let elements): .array(elements.map(sorted))
    case .object(let members):
      // By bytes, because Swift would normalize the names, in quadratic time for a long run of combining marks.
      .object(members.sorted { $0.0.utf8.lexicographicallyPrecedes($1.0.utf8) }.map { ($0.0, sorted($0.1)) })
    case .null, .bool, .integer, .number, .string: value
    }
  }
}

extension Event {
  /// Whether the timeline's results keep the event's id with its digest.
  package var claimsItsID: Bool { topic == .userActions && !isImported }

  /// Whether its id becomes that of a post, a comment or a share.
  package var makesPost: Bool { type == .post || type == .comment || type == .share }

  fileprivate func hasAttachments(_ stored: String?) -> Bool {
    attachments.map(EventDigest.normalized) == stored.map { EventDigest.normalized(Array($0.utf8)) }
  }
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
    var found = try withIDsOfOtherPosts(among: events.filter(\.makesPost))
    for case (let event, let first?) in zip(events, stored) {
      let digest = EventDigest(of: event)
      if digest != first, try !isErased(event, leaving: first) { found.insert(digest) }
    }
    return found
  }

  /// The digests of those events whose ids belong to stored posts with other content. An imported post has left no digest
  /// to compare. What an edit has replaced does not count, because a retry still has the first version.
  private func withIDsOfOtherPosts(among events: [Event]) throws(DatabaseError) -> Set<EventDigest> {
    guard !events.isEmpty else { return [] }
    let sql = """
      SELECT about, edited, text, attachments, (SELECT a.attachments FROM amend a WHERE a.user = ?1 AND a.id = ?2)
      FROM post WHERE user = ?1 AND id = ?2
      """
    return try store.read(.timeline) { rows throws(DatabaseError) in
      var found: Set<EventDigest> = []
      try rows.lookUp(sql, events.map { [$0.user, $0.id] }, isOwn: true) { place, row in
        let event = events[place]
        let hasSameText = row.optionalInteger(1) != nil || row.text(2) == event.writing?.text ?? ""
        let hasSameAttachments = row.optionalText(4) != nil || event.hasAttachments(row.optionalText(3))
        if row.postID(0) != event.about || !hasSameText || !hasSameAttachments { found.insert(EventDigest(of: event)) }
      }
      return found
    }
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
