import Social
import Visibility

/// Collects the facts by which the gateway refuses events. It knows the recent ones, which the results may lack, and
/// tells for which few events the results must be asked.
struct WriteGuard: Sendable {
  /// All blocks, deletions and sanctions.
  struct Barriers: Sendable {
    fileprivate enum Key: Hashable {
      case deleted(Bond.Target)
      case blocked(UserID)
      case between(UserID, UserID)
      case sanctioned(UserID)
      /// The user has a lock or a limit on replies.
      case restricting(UserID)
    }

    fileprivate var keys = BloomFilter<Key>(bitCount: 1 << 24)
    fileprivate var hasRestrictions = false
    /// Whether it has all stored blocks and deletions.
    var isComplete = false
    /// Whether the stored ones were too many to load, so that anybody may have one.
    var lacksSanctions = false
    var lacksRestrictions = false

    fileprivate func mayBeSanctioned(_ user: UserID) -> Bool { lacksSanctions || keys.mayContain(.sanctioned(user)) }

    /// A user has deleted a post or the own account, or has blocked another user.
    mutating func add(_ user: UserID, _ target: Bond.Target) {
      guard case .user(let other) = target, other != user else { return keys.insert(.deleted(target)) }
      keys.insert(.blocked(other))
      keys.insert(.blocked(user))
      keys.insert(.between(min(user, other), max(user, other)))
    }

    mutating func add(sanctioned user: UserID) { keys.insert(.sanctioned(user)) }

    mutating func add(restricting user: UserID) {
      keys.insert(.restricting(user))
      hasRestrictions = true
    }

    fileprivate mutating func add(_ event: Event) {
      if event.type == .lock || event.type == .limitReplies { add(restricting: event.user) }
      if event.sanction != nil { add(sanctioned: event.user) }
      if let target = event.removal { add(event.user, target) }
      if case .block(let other) = event.action { add(event.user, .user(other)) }
    }

    fileprivate func mayStop(_ event: Event) -> Bool {
      // These need the stored stamps. Likes and saves are too frequent for that; see `mayBeOutOfOrder`.
      if event.isLastWriterWins, event.type != .like, event.type != .bookmark { return true }
      if event.needsGoodStanding, mayBeSanctioned(event.initiator) { return true }
      if event.type == .comment, keys.mayContain(.blocked(event.user)) { return true }
      guard let post = Reaction(event, at: 0)?.post else { return false }
      if !isComplete { return true }
      // Any post may be a reply in a restricted thread.
      if hasRestrictions { return true }
      return mayBeSanctioned(post.author) || keys.mayContain(.deleted(.post(post)))
        || keys.mayContain(.deleted(.user(post.author)))
        || keys.mayContain(.between(min(event.user, post.author), max(event.user, post.author)))
    }
  }

  private static let recentCount = 20_000

  private var barriers = Barriers()
  private var recent = WriteFacts()
  private var before = WriteFacts()
  /// These have their own generations, so that many likes evict no block.
  private var recentRegisters = Registers()
  private var olderRegisters = Registers()

  mutating func add(stored: Barriers) {
    barriers.keys.formUnion(stored.keys)
    barriers.isComplete = stored.isComplete
    barriers.lacksSanctions = stored.lacksSanctions
    barriers.lacksRestrictions = stored.lacksRestrictions
    if stored.hasRestrictions || stored.lacksRestrictions { barriers.hasRestrictions = true }
  }

  var hasRestrictions: Bool { barriers.hasRestrictions }

  func mayRestrict(_ user: UserID) -> Bool {
    barriers.lacksRestrictions || barriers.keys.mayContain(.restricting(user))
  }

  func mayBeSanctioned(_ user: UserID) -> Bool { barriers.mayBeSanctioned(user) }

  /// For an event that is in the log.
  mutating func note(_ event: Event, arrival: Int64) {
    if recentRegisters.count >= Self.recentCount { (olderRegisters, recentRegisters) = (recentRegisters, Registers()) }
    recentRegisters.learn(event, arrival: arrival)
    guard WriteFacts.learns(from: event) else { return }
    if max(recent.count, recent.handles.count) >= Self.recentCount { (before, recent) = (recent, WriteFacts()) }
    recent.learn(event, arrival: arrival)
    recent.handles.learn(event, arrival: arrival)
    barriers.add(event)
  }

  /// For when the log has lost its end.
  mutating func forgetRecent() { (before, recent) = (WriteFacts(), WriteFacts()) }

  /// The events of a request that the rules may refuse.
  mutating func suspects(in batch: Batch) -> [Event] {
    var suspects: [Event] = []
    for entry in batch.entries {
      guard case .success(let accepted) = entry.result, case let event = accepted.event.ordered else { continue }
      barriers.add(event)
      let isSuspect = WriteFacts.handle(in: event) != nil || batch.needsStoredFacts(event) || barriers.mayStop(event)
      if isSuspect || mayBeOutOfOrder(event, now: batch.timestamp), !event.isImported { suspects.append(event) }
    }
    return suspects
  }

  /// A like or a save that is on time can only lose to an event that is recent enough to be in memory.
  private func mayBeOutOfOrder(_ event: Event, now: Int64) -> Bool {
    if event.gatewayArrival != nil { return true }
    guard event.type == .like || event.type == .bookmark, let bond = Bond.of(event)?.bond else { return false }
    let last = recentRegisters.versions[.bond(bond)] ?? olderRegisters.versions[.bond(bond)]
    return event.isLate(arrival: now) || last?.stamp ?? .min > event.stamp(arrival: now)
  }

  /// Refuses what the rules forbid, and orders the rest. Each event of the request counts for those after it.
  func refuse(_ suspects: [Event], in batch: inout Batch, given stored: WriteFacts) {
    var facts = stored
    let followers = Set(suspects.compactMap(\.follower))
    facts.follows.adopt(before.follows, for: followers)
    facts.follows.adopt(recent.follows, for: followers)
    for event in suspects {
      facts.adopt(before, for: event)
      facts.adopt(recent, for: event)
      facts.registers.adopt(olderRegisters, for: event)
      facts.registers.adopt(recentRegisters, for: event)
      facts.handles.adopt(before.handles, for: event)
      facts.handles.adopt(recent.handles, for: event)
    }
    let ids = Set(suspects.map(\.id))
    let now = batch.timestamp
    for number in batch.entries.indices {
      guard case .success(let accepted) = batch.entries[number].result else { continue }
      var event = accepted.event
      do throws(Refusal) {
        let isSuspect = ids.contains(event.id)
        if isSuspect, let objection = facts.objection(to: event) { throw Refusal(objection) }
        if let refusal = facts.handles.refusal(of: event, from: batch.caller, now: now) { throw refusal }
        switch facts.placement(of: event.ordered, now: now) {
        case .unchanged: break
        case .superseded: throw Refusal.superseded(now: now)
        case .stamped where event.type == .save: break
        case .stamped(let stamp): event = try batch.assign(.gatewayStamp, stamp, to: number)
        }
        if isSuspect, event.type == .edit || event.type == .profile {
          batch.note(supersededFields: facts.registers.supersededFields(of: event, now: now), of: number)
        }
        facts.learn(event, arrival: now)
        facts.registers.learn(event.ordered, arrival: now)
        facts.handles.learn(event, arrival: now)
      } catch {
        batch.refuse(number, with: error)
      }
    }
  }
}

extension Registers {
  /// The JSON names of the fields of an edit or a profile that already have newer values.
  fileprivate func supersededFields(of event: Event, now: Int64) -> [String] {
    var names: [String] = []
    event.forEachRegister { register in
      guard let current = versions[register], current.stamp > event.stamp(arrival: now) else { return }
      switch register {
      case .text: names.append("text")
      case .bond: names.append("attachments")
      case .profile(_, let field): names.append(field.rawValue)
      case .replyLimit: break
      }
    }
    return names.sorted()
  }
}

extension Event {
  /// The event that is ordered against earlier ones. A `save` takes effect through its bookmark.
  var ordered: Event {
    guard var bookmark = lastingCopy else { return self }
    bookmark.isImported = isImported
    return bookmark
  }
}
