import Database
import Social

/// A record that names a user, with what it says.
private struct Utterance {
  var record: LogRecord
  var user: UserID
  /// The user's own posts whose words it may have.
  var posts: [PostID]
  /// Nil if the record is invalid, or has an unknown type.
  var event: Event?

  init?(_ record: LogRecord, in partition: PartitionName, _ counts: PartitionCounts) {
    self.record = record
    switch RecordCheck.content(of: record, in: partition, counts) {
    case .event(let event):
      self.event = event
      user = event.user
      posts = Precedence.post(of: event).map { [$0] } ?? []
    case .stub: return nil
    case .aside, .unknown:
      guard let subjects = Blank.subjects(of: record.value, key: nil) else { return nil }
      (user, posts) = subjects
    }
  }

  var profile: [ProfileField: String] { if case .profile(let parts) = event?.action { parts } else { [:] } }
}

extension SocialReader {
  /// The first of these records whose words were deleted or replaced already when it arrived, or at `erasedUntil`. An
  /// import, a late client or a replay can write such records after an erasure.
  ///
  /// Throws unless the timeline has reached `erasedBelow`, because it would not know the erased deletions.
  package func firstOutdated(
    of records: [LogRecord], in partition: PartitionName, _ counts: PartitionCounts, erasedUntil: Int64,
    erasedBelow: Int64
  ) throws -> LogRecord? {
    let utterances = records.compactMap { Utterance($0, in: partition, counts) }
    if utterances.isEmpty { return nil }
    guard try progress(of: .timeline, only: [partition])[partition]?.next ?? 0 >= erasedBelow else {
      throw TimelineBehind()
    }
    let ends = try view { view throws(DatabaseError) in
      try view.deletions(of: utterances) + view.replacements(of: utterances)
    }
    // The later ones are still in the log, and count with their own times.
    let places = ends.filter { $0.time <= max(erasedUntil, utterances[$0.place].record.timestamp) }.map(\.place)
    return places.min().map { utterances[$0].record }
  }

  package struct TimelineBehind: Error {}
}

extension TimelineView {
  /// When the words of the utterance at a place ended.
  fileprivate typealias End = (place: Int, time: Int64)

  fileprivate func deletions(of utterances: [Utterance]) throws(DatabaseError) -> [End] {
    let gone = try rows.gone(among: Set(utterances.map(\.user)))
    let deleted = try rows.own(
      "SELECT 1 FROM amend WHERE user = ?1 AND id = ?2 AND text IS NULL", each: utterances.flatMap(\.posts),
      { [$0.author, $0.id] }, read: { post, _ in post })
    // Every post of a deleted account has the time of its deletion, so any id will do.
    func anyPost(of user: UserID) -> PostID { PostID(author: user, id: .afterAll) }
    let known = try relations(for: [], deletionsOf: deleted + gone.map(anyPost))
    return utterances.enumerated().compactMap { place, utterance in
      let time = (utterance.posts + [anyPost(of: utterance.user)]).compactMap(known.deletion).min()
      // An earlier release has stored no time.
      return time.map { (place, $0 == .max ? 0 : $0) }
    }
  }

  fileprivate func replacements(of utterances: [Utterance]) throws(DatabaseError) -> [End] {
    let texts = utterances.enumerated().compactMap { place, utterance in
      utterance.event?.writing.map { (place: place, post: $0.post, text: $0.text) }
    }
    let edits: [End] = try rows.own(
      "SELECT stamp, text, attachments FROM amend WHERE user = ?1 AND id = ?2 AND text IS NOT NULL", each: texts,
      { [$0.post.author, $0.post.id] },
      read: { written, row in
        let edit = Amendment(row)
        let attachments = utterances[written.place].event?.attachments
        let hasOthers = attachments.flatMap { own in edit.attachments.map { !$0.utf8.elementsEqual(own) } } ?? false
        return edit.text != written.text || hasOthers ? (written.place, edit.stamp) : nil
      })
    let parts = utterances.enumerated().flatMap { place, utterance in
      utterance.profile.filter { $0 != .handle && !$1.isEmpty }.map { (place: place, part: $0, value: $1) }
    }
    let profiles: [End] = try rows.own(
      "SELECT stamp, value FROM profile WHERE user = ?1 AND part = ?2", each: parts,
      { [utterances[$0.place].user, $0.part.rawValue] },
      read: { written, row in
        let utterance = utterances[written.place]
        let stamp = utterance.event?.stamp(arrival: utterance.record.timestamp) ?? .max
        return row.integer(0) > stamp && row.text(1) != written.value ? (written.place, row.integer(0)) : nil
      })
    return edits + profiles
  }
}
