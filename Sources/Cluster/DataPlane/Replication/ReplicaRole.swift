import Primitives

/// A replica's role in the current leader epoch, with the state that only this role needs.
@usableFromInline enum ReplicaRole: Sendable {
  /// There is no leader, this broker has no replica, or the log failed.
  case offline
  case leader(LeaderState)
  case follower(FollowerState)
}

@usableFromInline struct FollowerState: Sendable {
  var leader: BrokerID
  @usableFromInline var leaderEpoch: LeaderEpoch
}

@usableFromInline struct LeaderState: Sendable {
  var leaderEpoch: LeaderEpoch
  /// The log's end when this epoch began. Until the high watermark reaches this offset, the previous leader may have
  /// acknowledged records above the high watermark.
  var epochStartOffset: Offset
  /// The ISR that the controller last confirmed.
  @usableFromInline var isr: [BrokerID]
  var partitionEpoch: PartitionEpoch
  var recoveryState: LeaderRecoveryState
  var pending: PendingChange?
  /// The other replicas.
  var followers: [FollowerProgress]
  var waiting = WaitingProduces()
  /// This leader or an earlier one may have told a client that the records below it are gone. Nil until it is needed.
  var promisedStart: Offset?

  /// Whether the replica is in the ISR, or would be after the pending proposal. The controller may have accepted it
  /// already.
  func isInMaximalISR(_ id: BrokerID) -> Bool {
    isr.contains(id) || (pending?.proposal.isr.contains { $0.id == id } ?? false)
  }
}

/// An AlterPartition request without a final result.
struct PendingChange: Sendable {
  var proposal: AlterPartitionProposal
  /// When to send it again. `distantFuture` if only new metadata can decide it.
  var retryAt: Instant
}

/// A follower's progress, from its fetches.
struct FollowerProgress: Sendable {
  var id: BrokerID
  var brokerEpoch: BrokerEpoch = .none
  /// The offset of its last Fetch. `.none` before its first Fetch in this leader epoch.
  var logEndOffset: Offset = .none
  var logStartOffset: Offset = .none
  var lastCaughtUp: Instant
  var lastFetch: Instant = .zero
  var leaderEndAtLastFetch: Offset = .none
  /// Only in a mirror's copy.
  var truncations = FollowerTruncations()

  /// `lastCaughtUp` of a replica that was out of sync when the leadership began, or when its broker restarted. The next
  /// event may have a slightly earlier time, so the lag must not depend on it.
  static var never: Instant { Instant(nanoseconds: .min) }

  func isCaughtUp(leaderEnd: Offset, now: Instant, lagMax: TimeSpan) -> Bool {
    logEndOffset == leaderEnd || now - lastCaughtUp <= lagMax
  }

  /// The follower is caught up now if it fetches from the log's end. If it fetches from where the log ended at its
  /// previous Fetch, it was caught up at that time.
  mutating func record(fetchOffset: Offset, leaderEnd: Offset, now: Instant) {
    if fetchOffset >= leaderEnd {
      lastCaughtUp = max(lastCaughtUp, now)
    } else if leaderEndAtLastFetch != .none, fetchOffset >= leaderEndAtLastFetch {
      lastCaughtUp = max(lastCaughtUp, lastFetch)
    }
    logEndOffset = fetchOffset
    leaderEndAtLastFetch = leaderEnd
    lastFetch = now
  }
}

/// Produce requests with acks=all that wait for the high watermark, sorted by offset.
struct WaitingProduces: Sendable {
  private struct Entry: Sendable {
    var token: UInt64
    var upTo: Offset
    var deadline: Instant
  }

  private var entries: [Entry] = []
  private var head = 0
  private(set) var earliestDeadline = Instant.distantFuture

  mutating func append(token: UInt64, upTo: Offset, deadline: Instant) {
    entries.append(Entry(token: token, upTo: upTo, deadline: deadline))
    earliestDeadline = min(earliestDeadline, deadline)
  }

  mutating func complete(upTo highWatermark: Offset, _ code: ErrorCode, into effects: inout [ReplicationEffect]) {
    while head < entries.count, entries[head].upTo <= highWatermark {
      effects.append(.acknowledge(token: entries[head].token, code))
      head += 1
    }
    if head == entries.count {
      entries.removeEach()
      head = 0
      earliestDeadline = .distantFuture
    } else if head > 1024, head * 2 > entries.count {
      entries.removeFirst(head)
      head = 0
    }
  }

  mutating func completeAll(_ code: ErrorCode, into effects: inout [ReplicationEffect]) {
    complete(upTo: Offset(.max), code, into: &effects)
  }

  mutating func expire(at now: Instant, _ code: ErrorCode, into effects: inout [ReplicationEffect]) {
    guard now >= earliestDeadline else { return }
    var kept: [Entry] = []
    earliestDeadline = .distantFuture
    for entry in entries[head...] {
      if entry.deadline <= now {
        effects.append(.acknowledge(token: entry.token, code))
      } else {
        kept.append(entry)
        earliestDeadline = min(earliestDeadline, entry.deadline)
      }
    }
    entries = kept
    head = 0
  }
}
