import Database
import Social

/// Decides what a record of one partition is for one sink.
package struct RecordCheck {
  package enum Finding {
    case event(Change)
    /// It is no valid event of this partition, for this reason.
    case aside(String)
    /// An event with a type that this version does not know.
    case unknown(String)
    /// An event that cannot change the sink's tables.
    case unused

    /// Whether it hides, replaces or takes back something that readers could see.
    package var isRestriction: Bool {
      guard case .event(let change) = self else { return false }
      return switch change.event.action {
      case .block, .lock, .removeFollower, .limitReplies, .delete, .edit, .deleteAccount, .hide, .rule: true
      case .mute, .muteThread, .dismissSuggestion, .profile, .unfollow, .unlike, .unshare, .unsave: true
      case .post, .comment, .share, .like, .follow, .acceptFollower, .report, .markRead, .save, .bookmark: false
      case .unmute, .unmuteThread, .unblock, .unlock, .unhide, .view, .click, .react, .system: false
      }
    }
  }

  /// What a record is for all sinks.
  package enum Content {
    case event(Event)
    case aside(String)
    case unknown(String)
    /// What erasure has left of an event. Nil if it does not count.
    case stub(Event?)
  }

  /// How much the clocks of those who write records may differ.
  package static let clockTolerance: Int64 = 10 * 60_000

  package let sink: Sink
  package let partition: PartitionName
  package let counts: PartitionCounts
  /// The offsets that an operator has told the sink to skip.
  package var skipped: Set<Int64> = []

  package init(sink: Sink, partition: PartitionName, counts: PartitionCounts) {
    self.sink = sink
    self.partition = partition
    self.counts = counts
  }

  package func check(_ record: LogRecord) -> Finding {
    if !skipped.isEmpty, skipped.contains(record.offset) { return .aside("skipped by an operator") }
    switch Self.content(of: record, in: partition, counts) {
    case .event(let event), .stub(let event?):
      guard sink.uses(event) else { return .unused }
      let arrival = event.arrival(timestamp: LogClock.possible(record.timestamp))
      return .event(Change(event: event, offset: record.offset, arrival: arrival))
    case .stub(nil): return .unused
    case .aside(let reason): return .aside(reason)
    case .unknown(let type): return .unknown(type)
    }
  }

  @inline(__always)
  package static func content(of record: LogRecord, in partition: PartitionName, _ counts: PartitionCounts) -> Content {
    let event: Event
    do throws(EventError) {
      event = try Event(json: record.value)
    } catch {
      guard case .unknownType(let type) = error else { return .aside(error.description) }
      return type == Blank.type ? .stub(Blank.event(ofStub: record.value)) : .unknown(type)
    }
    let delay = LogClock.possible(record.timestamp) - event.id.milliseconds
    if delay < -Self.clockTolerance { return .aside("id: its time is more than 10 minutes after the record's") }
    if delay > Event.longestDelay + Self.clockTolerance, !event.isImported {
      return .aside("id: its time is more than 7 days before the record's")
    }
    let place = PartitionName(event.topic, event.partition(counts))
    return place == partition ? .event(event) : .aside("\(AsideKind.misplacedPrefix)\(place)")
  }
}

/// The tables that all sinks have, for the partition whose records are being applied.
package protocol CommonTables: AnyObject {
  func isGone(_ user: UserID) -> Bool
  /// Stores the event's id. False if it was already there, because then the event is a second copy.
  func isFirst(_ change: Change) throws(DatabaseError) -> Bool
  /// The stamp of the bond's last end.
  func end(of bond: Bond) throws(DatabaseError) -> Int64?
  func setEnd(of bond: Bond, _ stamp: Int64) throws(DatabaseError)
  func amendment(of post: PostID) throws(DatabaseError) -> Amendment?
  func setAmendment(of post: PostID, _ amendment: Amendment) throws(DatabaseError)
  /// Deletes the user's rows from every table, and notes that the user is gone.
  func deleteAccount(_ user: UserID) throws(DatabaseError)
  /// Stores a record so that people can look at it. If there are too many, the oldest is replaced.
  func setAside(_ record: LogRecord, _ reason: String) throws(DatabaseError)
  func countUnknown(_ type: String, at offset: Int64) throws(DatabaseError)
}

/// How much the common tables keep.
package enum CommonLimits {
  /// How long the ids of applied events are kept, by the log's clock: as long as a copy can arrive.
  package static let memory = Event.longestDelay + 2 * RecordCheck.clockTolerance
  /// For each partition: the number of records in `aside` (misplaced events have their own slots), the size of each, and
  /// the number of unknown types.
  package static let asideCount: Int64 = 10_000
  package static let asideBytes = 4096
  package static let unknownCount: Int64 = 1000
}

extension CommonTables {
  package func apply(_ finding: RecordCheck.Finding, of record: LogRecord, to sink: Sink, _ tables: any SinkTables)
    throws(DatabaseError)
  {
    switch finding {
    case .unused: break
    case .aside(let reason): try setAside(record, reason)
    case .unknown(let type): try countUnknown(type, at: record.offset)
    case .event(var change):
      if isGone(change.event.user) { return try tables.applyToDeletedAccount(change) }
      if !change.event.isImported, try !isFirst(change) { return }
      try tables.count(change)
      if let deletion = change.event.includedDeletion {
        if sink == .timeline { try tables.apply(change) }
        change.event = deletion
      }
      if try Precedence(sink: sink, tables: self).admit(&change) { try tables.apply(change) }
      if case .deleteAccount = change.event.action {
        try tables.flush()
        try deleteAccount(change.event.user)
      }
    }
  }
}
