import EventLoop
import Primitives
import Results
import Sinks
import Social
import Visibility

/// What the gateway must know before it writes an event. It comes from the timeline's results, and from recent events,
/// which these may not have yet. A gateway that does not read the log has `AskedFacts` for this. It runs on the loop's
/// thread.
final class KnownFacts: @unchecked Sendable {
  private struct Stored: Sendable {
    var progress: [PartitionName: SocialReader.Progress]
    /// Nil if they are too many.
    var gone: Set<UserID>?
    var newestPosts: Set<PostID>
    var barriers: WriteGuard.Barriers
  }

  /// How long after the start a change of access waits for results that lack the records from before the start.
  private static let catchUpMilliseconds: Int64 = 8000
  private static let newestPostCount = 5000
  /// The start loads no table with so many rows. Each event that such a table may forbid is looked up instead.
  private static let preloadLimit = 50_000

  private let loop: EventLoop
  /// A reader of its own, so that writes wait for no long query.
  private let reader: SocialReader
  private(set) var gone = DeletedAccounts()
  /// Whether `gone` has only the deletions since the start.
  private var lacksStoredGone = false
  /// Without the log these are the gateway's own, and its posts stand for themselves.
  private var shares = RecentShares()
  /// The last posts before the start. Reactions to them need no look-up, and so survive an outage of the results.
  private var newestPosts: Set<PostID> = []
  var threads = RecentThreads()
  var askForLogEnds: () -> Void = {}

  /// Nil until the topics are found.
  private var lookUps: AskedFacts?
  /// Nil if the gateway reads the log.
  var asked: AskedFacts? { readsLog ? nil : lookUps }
  private let readsLog: Bool
  private var writeGuard = WriteGuard()
  private var clock = ArrivalClock()
  private var needsStoredClock = true
  var readBarrier = ReadBarrier()
  private var starts: [PartitionName: Int64] = [:]
  /// How far the results were at the last load.
  private var loaded: [PartitionName: SocialReader.Progress]?
  private var catchUpDeadline: Int64 = 0
  private var isLoading = false
  /// Whether the last load has all records that the gateway did not read itself.
  private var hasLoadedAll = false
  /// A rejoin can replace the end of a standby's log unnoticed, so the results are loaded again after a takeover.
  var isStandby = false {
    didSet { if oldValue, !isStandby { (loaded, hasLoadedAll) = (nil, false) } }
  }
  private var hasAllBarriers: Bool { hasLoadedAll && !isStandby }

  /// A slow look-up does not fail, because its events would then pass unchecked.
  private lazy var storedFacts = SharedLookUp<Event, WriteFacts>(loop, timeout: .milliseconds(250), policy: .overtake) {
    [unowned self] suspects in
    let recent = threads.threads(above: suspects)
    return { [reader, missed = hasLoadedAll ? [:] : starts] in
      // Results that lack records from before the gateway's start may have a block that has ended.
      guard missed.isEmpty || Self.reach((try? reader.progress(of: .timeline)) ?? [:], missed) else { return nil }
      return try? reader.facts(forWriting: suspects, recent: recent)
    }
  }

  init(_ loop: EventLoop, _ results: ResultPlace, readsLog: Bool) {
    self.loop = loop
    self.readsLog = readsLog
    reader = SocialReader(results)
    load()
  }

  /// Call it when the topics are found.
  func start(_ counts: PartitionCounts, isComplete: @escaping AskedFacts.Completeness) {
    catchUpDeadline = AskedFacts.now + Self.catchUpMilliseconds
    // With the log, few writes need a look-up, so a slow one holds up little.
    let timeouts = readsLog ? AskedFacts.Timeouts(lookUp: .milliseconds(5000)) : AskedFacts.Timeouts()
    lookUps = AskedFacts(loop, SocialReader(reader.place), counts, timeouts: timeouts, isComplete: isComplete)
    lookUps?.recentThreads = { [unowned self] in threads.threads(above: $0) }
    guard readsLog else { return }
    lookUps?.rulesOutShare = { [unowned self] id, partition, applied, areCurrent, since in
      // `findOriginals` adds what the gateway has read in the meantime.
      if knownOriginal(of: id) != nil { return true }
      if !readBarrier.hasPassed(partition, since: since, applied: applied) {
        askForLogEnds()
        return false
      }
      return shares.rulesOut(id, applied: applied, start: starts[partition], areCurrent: areCurrent)
    }
  }

  /// The answer to `askForLogEnds`.
  func learn(ends: [PartitionName: Int64], askedAt: Int64) {
    if readBarrier.learn(ends: ends, askedAt: askedAt) { lookUps?.retryNow() }
  }

  func close() {
    lookUps?.close()
    storedFacts.close()
  }

  /// Reads the results at the start, and again when they have reached the records that the gateway reads itself. Call it
  /// regularly, because they may be unreadable or behind.
  func load() {
    loadClock()
    hasLoadedAll = loaded.map { Self.reach($0, starts) } ?? false
    guard readsLog, !isLoading, !hasLoadedAll else { return }
    isLoading = true
    loop.offload { [reader, starts, isFirst = loaded == nil] () -> Stored? in
      guard let progress = try? reader.progress(of: .timeline), isFirst || Self.reach(progress, starts) else {
        return nil
      }
      // This takes long, and writes must not wait for it.
      let own = SocialReader(reader.place)
      return try? Stored(
        progress: progress, gone: own.isSmall(.deletedAccounts, limit: Self.preloadLimit) ? own.allGone() : nil,
        newestPosts: Set(own.newestPosts(count: Self.newestPostCount)),
        barriers: Self.barriers(in: own))
    } then: { [self] stored in
      isLoading = false
      guard let stored else { return }
      loaded = stored.progress
      gone.add(stored: stored.gone ?? [])
      lacksStoredGone = stored.gone == nil
      newestPosts = stored.newestPosts
      writeGuard.add(stored: stored.barriers)
    }
  }

  private func loadClock() {
    guard needsStoredClock else { return }
    needsStoredClock = false
    let now = EventLoop.wallClockMilliseconds
    loop.offload { [reader] in
      try? reader.newestArrival(notAfter: now + ArrivalClock.maxLeadMilliseconds)
    } then: { [self] newest in
      if let newest { clock.advance(to: newest + 1, now: now) } else { needsStoredClock = true }
    }
  }

  private static func barriers(in results: SocialReader) throws -> WriteGuard.Barriers {
    var barriers = WriteGuard.Barriers()
    barriers.isComplete = try results.isSmall(.barriers, limit: preloadLimit)
    barriers.lacksSanctions = try !results.isSmall(.sanctions, limit: preloadLimit)
    barriers.lacksRestrictions = try !results.isSmall(.restrictions, limit: preloadLimit)
    if barriers.isComplete { barriers = try results.reduceBarriers(into: barriers) { $0.add($1, $2) } }
    if !barriers.lacksSanctions { barriers = try results.reduceSanctioned(into: barriers) { $0.add(sanctioned: $1) } }
    if barriers.lacksRestrictions { return barriers }
    return try results.reduceRestricting(into: barriers) { $0.add(restricting: $1) }
  }

  private static func reach(_ progress: [PartitionName: SocialReader.Progress], _ offsets: [PartitionName: Int64])
    -> Bool
  {
    offsets.allSatisfy { name, offset in (progress[name]?.next ?? 0) >= offset }
  }

  /// The gateway reads a partition from this offset on.
  func began(_ name: PartitionName, at offset: Int64) {
    guard name.topic == .userActions else { return }
    if starts.updateValue(offset, forKey: name) != nil { writeGuard.forgetRecent() }
    hasLoadedAll = false
    gone.began(name.partition, at: offset)
    readBarrier.restart(name, at: offset)
  }

  /// For an event that is in the log. It may come twice.
  func note(_ event: Event, arrival: Int64, partition: Int32, offset: Int64) {
    clock.observe(event, timestamp: arrival, now: EventLoop.wallClockMilliseconds)
    if let asked {
      return asked.note(event, arrival: arrival, at: LogPlace(PartitionName(event.topic, partition), offset: offset))
    }
    if event.type == .accountDeleted { gone.add(event.user, partition: partition, offset: offset) }
    if case .share(let post) = event.action { shares.add(event.postID, of: post) }
    writeGuard.note(event, arrival: arrival)
  }

  /// False only if no post of the user was ever taken down, and the user was never suspended.
  func mayBeSanctioned(_ user: UserID) -> Bool { !hasAllBarriers || writeGuard.mayBeSanctioned(user) }

  /// False only if the user has no lock and no limit on replies.
  func mayRestrict(_ user: UserID) -> Bool { !hasAllBarriers || writeGuard.mayRestrict(user) }

  /// False only if nobody has one.
  func mayHaveRestrictions() -> Bool { !hasAllBarriers || writeGuard.hasRestrictions }

  /// Refuses the events of deleted accounts that `gone` lacks. Consumers ignore those that pass during an outage.
  func refuseDeletedAccounts(in batch: Batch, then done: @escaping (Batch) -> Void) {
    guard lacksStoredGone else { return done(batch) }
    loop.offload { [reader, users = Set(batch.accepted.map(\.initiator))] () -> Set<UserID> in
      (try? reader.gone(Array(users))) ?? []
    } then: { deleted in
      var batch = batch
      batch.refuse { $0.type != .accountDeleted && deleted.contains($0.initiator) ? .accountDeleted : nil }
      done(batch)
    }
  }

  /// Refuses the events that the rules are known to forbid. Any others of this kind count for nobody.
  func applyRules(to batch: Batch, then done: @escaping (Batch) -> Void) {
    var batch = batch
    batch.assignArrivals(from: &clock, now: EventLoop.wallClockMilliseconds)
    refuseForbidden(in: batch, then: done)
  }

  private func refuseForbidden(in batch: Batch, then done: @escaping (Batch) -> Void) {
    if let asked { return asked.applyRules(to: batch, then: done) }
    let suspects = writeGuard.suspects(in: batch)
    guard !suspects.isEmpty else { return done(batch) }
    // A record from before the start may have a newer stamp, against which the event would have no effect.
    let mayWait = AskedFacts.now < catchUpDeadline && suspects.contains(where: \.changesAccess)
    if mayWait, starts.isEmpty, let lookUps { return lookUps.soon { [self] in refuseForbidden(in: batch, then: done) } }
    storedFacts.ask(suspects) { [self] stored in
      if mayWait, stored == nil, !hasLoadedAll, let lookUps {
        return lookUps.soon { [self] in refuseForbidden(in: batch, then: done) }
      }
      var judged = batch
      if stored == nil { judged.putOffDecisions() }
      writeGuard.refuse(suspects, in: &judged, given: stored ?? WriteFacts())
      done(judged)
    }
  }

  /// Asks the results whether these users are really gone. `done` learns whether one of them is not.
  func reviewDeletions(of users: Set<UserID>, then done: @escaping (Bool) -> Void) {
    loop.offload { [reader] in
      (try? reader.living(users)) ?? [:]
    } then: { [self] living in
      gone.review(living: living)
      done(!users.isSubset(of: gone.users))
    }
  }

  /// For an event that this gateway will write.
  func noteAccepted(_ event: Event) {
    switch event.action {
    case .share(let post): shares.add(event.postID, of: post)
    case .post, .comment: if !readsLog { shares.add(event.postID, of: event.postID) }
    default: break
    }
  }

  private func knownOriginal(of id: PostID) -> PostID? {
    shares.original(of: id) ?? (threads.contains(id) || newestPosts.contains(id) ? id : nil)
  }

  /// Finds the posts that a request's references stand for. `done` also learns whether the results could tell.
  func findOriginals(for batch: Batch, then done: @escaping ([PostReference: PostID], Bool) -> Void) {
    let references = Set(batch.references.values)
    func addKnown(to found: [PostReference: PostID]) -> [PostReference: PostID] {
      var originals = found
      for case .id(let id) in references {
        if let post = knownOriginal(of: id) { originals[.id(id)] = post }
      }
      return originals
    }
    let known = addKnown(to: [:])
    let unknown = references.subtracting(known.keys)
    guard let lookUps, !unknown.isEmpty else { return done(known, unknown.isEmpty) }
    let search = OriginalSearch(unknown, own: Set(batch.accepted.map(\.postID)))
    lookUps.finish(search) { done(addKnown(to: $0.merging(known) { $1 }), $1) }
  }
}
