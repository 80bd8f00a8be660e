import Database
import Language
import Sinks
import Social
import Visibility

/// Selects the events of a stream: by the client's parameters, and then by the rules.
package struct StreamFilter: Equatable {
  /// What the results know about a viewer.
  package struct Stored: Sendable {
    let progress: [PartitionName: SocialReader.Progress]
    let viewer: Viewer
    let hasBlocks: Bool
    let names: MentionNames

    /// Blocks. From `blockLimit` blocks on, the stream makes a `BlockCheck` for each event instead of loading them.
    package init(_ user: UserID, in results: SocialReader, blockLimit: Int = 500) throws(DatabaseError) {
      progress = try results.progress(of: .timeline)
      (viewer, hasBlocks) = try results.view { view throws(DatabaseError) in
        try view.listeningViewer(user, blockLimit: blockLimit)
      }
      names = try results.names(of: user)
    }
  }

  package var user: UserID?
  package var type: EventType?
  package var subscriber = Subscriber()
  var names = MentionNames()
  /// Whether the viewer's stored blocks were loaded.
  private var hasBlocks = true

  package init() {}

  /// Takes the viewer's follows, mutes and blocks from the results, and the newer ones from the ring. False if the results
  /// do not reach the ring, so that a block may be missing.
  package mutating func inform(_ stored: Stored, _ ring: inout EventRing, _ partitions: PartitionNumbers) -> Bool {
    let known = StreamPosition(stored.progress, partitions)
    guard ring.continues(known) else { return false }
    subscriber.viewer = stored.viewer
    hasBlocks = stored.hasBlocks
    names = stored.names
    for number in (ring.number(after: known) ?? ring.first)..<ring.end where ring.isNew(number, to: known) { learn(from: ring[number]) }
    return true
  }

  /// Whether to send an entry, as far as it shows this by itself. Call it once for every entry, in order.
  mutating func takes(_ entry: StreamEntry) -> Bool {
    // Only a gap has lines and no event.
    guard let event = entry.event else { return !entry.lines.isEmpty }
    learn(from: entry)
    guard !entry.lines.isEmpty, type ?? event.type == event.type, user ?? event.user == event.user else { return false }
    return subscriber.wants(event, at: entry.stamp, isMentioned: isMentioned(in: entry))
  }

  /// What to ask the results about an entry that `takes` has let pass. Nil if it needs no review.
  func reviewRequest(for entry: StreamEntry, _ reviews: Reviews?) -> StreamEntry? {
    let isNeeded = needsReview(entry, reviews)
    guard !hasBlocks, let viewer = subscriber.viewer.user, entry.event != nil else { return isNeeded ? entry : nil }
    var own = entry
    own.blockCheck = BlockCheck(viewer: viewer, isOnlyReason: !isNeeded)
    return own
  }

  private func needsReview(_ entry: StreamEntry, _ reviews: Reviews?) -> Bool {
    guard let event = entry.event, !entry.lines.isEmpty else { return false }
    guard subscriber.viewer.user != nil, !entry.isLate else { return entry.isLate }
    if event.hasStoredSubject || Reaction(event, at: 0)?.post != nil { return true }
    if event.isPublishing, reviews?.mayBeSanctioned(event.user) == true { return true }
    if let reviews, reviews.mayHaveRestrictions(), subscriber.needsAccess(to: event) {
      if event.type != .post || reviews.mayRestrict(event.user) { return true }
    }
    return entry.isReplayed && !subscriber.isServer && Revision.subject(of: event) != nil
  }

  func isMentioned(in entry: StreamEntry) -> Bool {
    entry.mentions.contains { mention in
      if let key = mention.longerKeys.first(where: { names.mentionKeys.contains($0) || names.longerKeys.contains($0) }) {
        return names.mentionKeys.contains(key)
      }
      return names.mentionKeys.contains(mention.key) || names.mentionTexts.contains(mention.text)
    }
  }

  private mutating func learn(from entry: StreamEntry) {
    guard let viewer = subscriber.viewer.user, let event = entry.event else { return }
    subscriber.viewer.learn(event, arrival: entry.arrival)
    guard event.user == viewer, let handle = WriteFacts.handle(in: event).map(Entity.key) else { return }
    let kept = [handle, Entity.key(of: viewer.description)]
    names.mentionKeys = names.mentionKeys.intersection(kept).union([handle])
    names.mentionTexts = names.mentionTexts.filter { kept.contains(Entity.key(of: $0)) }
  }
}
