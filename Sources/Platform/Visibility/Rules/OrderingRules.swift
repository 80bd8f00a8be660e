import Social

extension Event {
  /// Whether it is an input of the state machine of a follow or of a sanction.
  package var changesAccess: Bool {
    switch type.traits.bond?.kind {
    case .follow, .acceptance, .block, .lock: true
    default: sanction != nil
    }
  }

  /// Whether it overwrites a value, so that a stored value with a newer stamp would make it a no-op.
  package var isLastWriterWins: Bool {
    type.traits.bond != nil || sanction != nil || type == .edit || type == .profile || type == .limitReplies
  }

  /// The bonds whose stamps readers compare with this event's, including its own. Empty unless it `changesAccess`.
  package var relatedBonds: [Bond] {
    guard changesAccess, let own = Bond.of(self)?.bond else { return [] }
    func around(_ guest: UserID, _ owner: UserID) -> [Bond] {
      Bond.sides(ofFollow: guest, owner) + [Bond(owner, .lock, .user(owner))]
    }
    let other = own.target.user
    let blocks = Reaction(user, to: own.target, at: 0).blocks
    return switch own.kind {
    case .follow: around(user, other) + blocks
    case .acceptance: around(other, user) + blocks
    case .block: around(user, other) + around(other, user) + blocks
    default: [own]
    }
  }
}

/// Orders a new event after those that were acknowledged before it, like a Lamport clock for each pair of users and
/// each sanction. The result is written into the record, so a rebuild never reorders existing records.
extension WriteFacts {
  package enum Placement: Equatable, Sendable {
    /// The event keeps the stamp that its id and its arrival give it.
    case unchanged
    case stamped(Int64)
    /// It is older than the action that it would undo, and must be refused.
    case superseded
  }

  /// An older id is from a device that was offline, not from a slow clock.
  private static let maxClockSkewMilliseconds: Int64 = 5 * 60_000

  /// `now` is the timestamp of the event's record.
  package func placement(of event: Event, now: Int64) -> Placement {
    if event.isImported || retries.contains(event.postID) { return .unchanged }
    if event.type == .markRead, let arrival = event.gatewayArrival {
      // The notifications from before the clock was set back are dated after the mark's id.
      return now - event.id.milliseconds > Self.maxClockSkewMilliseconds ? .unchanged : .stamped(arrival)
    }
    if case .comment(let parent, _) = event.action { return placement(ofReply: event, below: parent, now: now) }
    guard event.changesAccess else { return placementInRegisters(of: event, now: now) }
    let new = Relations.State(after: event, arrival: now)
    let own = states(overwrittenBy: event)
    let dependency = newestDependency(of: event)
    if let current = own.first, isRedundant(event, current: current, dependency: dependency) {
      return .stamped(max(0, current.stamp - 1))
    }
    let undone = own.filter { $0.holds != new.holds }.map(\.stamp).max() ?? .min
    // An `undone` in the future is no fault of the event's id.
    if new.stamp < undone, undone <= now {
      let kind = event.type.traits.bond?.kind
      let wasOffline = now - new.stamp > Self.maxClockSkewMilliseconds
      // Otherwise a gateway may have advanced the undone stamp, which then says nothing about the device's order.
      let isOrderKnown = dependency < new.stamp
      // In doubt, nothing that grants access is moved past a newer action.
      guard !wasOffline, !isOrderKnown, kind == .follow || event.type == .block else { return .superseded }
    }
    let earliest = max(undone, dependency + 1)
    return new.stamp < earliest ? .stamped(earliest) : .unchanged
  }

  /// A reply's stamp decides whether it belongs to a `PrivatePast`, so a slow clock must not date it before the lock.
  private func placement(ofReply event: Event, below parent: PostID, now: Int64) -> Placement {
    let owner = relations.threads.top(of: parent).author
    // The lock of a deleted account has the largest stamp.
    guard owner != event.user, let lock = relations.locks[owner], lock.stamp != .max else { return .unchanged }
    let stamp = event.stamp(arrival: now)
    if lock.holds { return stamp < lock.effectiveTime ? .stamped(lock.effectiveTime) : .unchanged }
    // The millisecond of an unlock is still private.
    return stamp == lock.effectiveTime ? .stamped(stamp + 1) : .unchanged
  }

  /// The fields of an edit or a profile merge one by one, so an event is superseded only if all of them lose.
  private func placementInRegisters(of event: Event, now: Int64) -> Placement {
    guard event.writesRegisters, !registers.events.contains(event.postID) else { return .unchanged }
    let stamp = event.stamp(arrival: now)
    var newest = Int64.min
    var takesEffect = false
    event.forEachRegister { register in
      guard let current = registers.versions[register], current.stamp > stamp else {
        takesEffect = true
        return
      }
      newest = max(newest, current.stamp)
      if current.holds == event.type.traits.bond?.begins { takesEffect = true }
    }
    // A stamp in the future was assigned before the clock was set back. Of equal stamps, the later record wins.
    if newest > now { return .stamped(newest) }
    // A late handle becomes a former one, to which the mentions of its time resolve.
    if case .profile(let parts) = event.action, parts.count == 1, parts[.handle]?.isEmpty == false { return .unchanged }
    return takesEffect ? .unchanged : .superseded
  }

  private func states(overwrittenBy event: Event) -> [Relations.State] {
    if let ruling = event.ruling { return ruling.sanctions.compactMap { relations.sanctions[$0] } }
    guard let bond = Bond.of(event)?.bond else { return [] }
    let state = bond.kind == .lock ? relations.locks[bond.user] : relations.bonds[bond]
    // The lock of a deleted account has the largest stamp.
    guard let state, state.stamp != .max else { return [] }
    return [state]
  }

  /// The newest stamp that the event's own must exceed.
  private func newestDependency(of event: Event) -> Int64 {
    // The expiry of a suspension takes that suspension's stamp, and must not end the next one.
    if event.type == .suspend { return states(overwrittenBy: event).map(\.stamp).max() ?? .min }
    let own = Bond.of(event)?.bond
    let stamps = event.relatedBonds.filter { $0 != own }.compactMap { bond in
      bond.kind == .lock ? relations.locks[bond.user]?.keptUntil : relations.bonds[bond]?.stamp
    }
    return stamps.max() ?? .min
  }

  /// Whether it repeats an action, and must lose to the first one. With a newer stamp, a kept follower's follow would
  /// become a request, and an acceptance would notify again.
  private func isRedundant(_ event: Event, current: Relations.State, dependency: Int64) -> Bool {
    switch event.action {
    case .acceptFollower: return current.holds && current.stamp > dependency
    case .follow(let owner):
      return relations.isKept(event.user, by: owner, lock: relations.locks[owner])
        && relations.isAcceptedFollower(event.user, of: owner)
    default: return false
    }
  }
}
