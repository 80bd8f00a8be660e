/// The tables' rows about private accounts and limits on replies.
extension Expected {
  /// The locks that hold, also those of deleted accounts.
  var locks: [CheckedEvent] {
    let all = events.filter { $0.type == "lock" || $0.type == "unlock" }
    let outcomes = Outcomes(all)
    return all.filter { $0.type == "lock" && outcomes.lasts($0) }
  }

  /// The newest limit on the replies to each post.
  var limits: [CheckedEvent] {
    var newest: [String: CheckedEvent] = [:]
    for event in living where event.type == "limit_replies" && newest[event.about]?.stamp ?? .min <= event.stamp {
      newest[event.about] = event
    }
    return Array(newest.values)
  }

  /// The lock that last made each account private, and the first deletions and the takedowns of private posts.
  var lockHistory: (starts: [CheckedEvent], deletions: [CheckedEvent], takedowns: [CheckedEvent]) {
    var newest: [CheckedUser: CheckedEvent] = [:]
    var starts: [CheckedUser: CheckedEvent] = [:]
    var deleted: Set<String> = []
    var deletions: [CheckedEvent] = []
    var takedowns: [CheckedEvent] = []
    for event in events where ["delete", "take_down", "lock", "unlock"].contains(event.type) {
      let isLocked = newest[event.user]?.type == "lock"
      if event.type == "delete" {
        if deleted.insert(event.about).inserted, isLocked { deletions.append(event) }
      } else if event.type == "take_down" {
        if isLocked { takedowns.append(event) }
      } else if newest[event.user]?.stamp ?? .min <= event.stamp {
        newest[event.user] = event
        if event.type == "lock", !isLocked { starts[event.user] = event }
      }
    }
    return (Array(starts.values), deletions, takedowns)
  }

  /// The times in which accounts were private, up to each one's last lock or unlock.
  var privatePeriods: [(user: CheckedUser, since: Int64, until: Int64)] {
    var periods: [(user: CheckedUser, since: Int64, until: Int64)] = []
    var newest: [CheckedUser: CheckedEvent] = [:]
    var starts: [CheckedUser: CheckedEvent] = [:]
    for event in events where ["lock", "unlock"].contains(event.type) {
      let last = newest[event.user]
      guard last?.stamp ?? .min <= event.stamp else { continue }
      newest[event.user] = event
      guard let last, last.type == "lock", let start = starts[event.user] else {
        starts[event.user] = event
        continue
      }
      if event.type == "unlock" {
        let withdrawsImport = start.isImported && event.stamp < start.arrival
        periods.append((event.user, withdrawsImport ? start.arrival : last.stamp, max(event.stamp, event.arrival)))
      } else if last.stamp < event.stamp {
        periods.append((event.user, last.stamp, event.stamp))
      }
    }
    return periods
  }

  private var lockHistoryRows: [String] {
    let (starts, deletions, takedowns) = lockHistory
    let imported = starts.filter(\.isImported).map { "\($0.user)|6|\($0.user)|\($0.arrival)|0" }
    let keeping = starts.filter(\.keepsFollowers).map { "\($0.user)|6|\($0.user)|\($0.stamp)|1" }
    let periods = privatePeriods.map { "\($0.user)|9|\($0.user)|\($0.since)|\($0.until)" }
    return imported + keeping + periods + deletions.map { "\($0.user)|7|\($0.about)|0|0" }
      + takedowns.map { "\($0.user)|8|\($0.about)|0|0" }
  }

  private var arrivals: Set<String> {
    let notifying = [
      "like", "comment", "share", "follow", "accept_follower", "take_down", "restore", "suspend", "unsuspend",
    ]
    var known: Set<String> = []
    var rows: Set<String> = []
    for event in living where event.isLate || event.type == "accept_follower" {
      guard !event.isImported || event.type == "follow" && known.insert(event.post).inserted else { continue }
      let recipient = notifying.contains(event.type) && !event.isImported ? "\(event.other)" : "NULL"
      rows.insert("\(event.user)|\(event.id)|\(event.isImported ? 1 : 0)|\(recipient)|\(event.arrival)")
    }
    for event in living where event.arrival > event.time && !event.isLate && event.type != "accept_follower" {
      if !event.isImported { rows.insert("\(event.user)|\(event.id)|2|NULL|\(event.arrival)") }
    }
    return rows
  }

  var audiences: [String: Set<String>] {
    let marks = Dictionary(
      living.filter { $0.type == "mark_read" }.map { ($0.user, $0.arrival) }, uniquingKeysWith: max)
    return [
      "arrival": arrivals,
      "mark_arrival": Set(marks.map { "\($0)|\($1)" }),
      "reply_limit": Set(limits.map { "\($0.user)|\($0.about.suffix(32))|\($0.repliers)|\($0.stamp)" }),
      "barrier": Set(locks.filter { gone.contains($0.user) }.map { "\($0.user)|5|\($0.user)|0|0" }).union(
        lockHistoryRows),
    ]
  }

  /// Accepts what a migrated timeline has stored differently.
  func excuseRelease5(wanted: inout [String: Set<String>], found: inout [String: Set<String>]) {
    guard found["inherited"] != nil, wanted["arrival"] != nil else { return }
    for table in ["arrival", "mark_arrival"] { wanted[table] = found[table] ?? [] }
    // The upgrade keeps all deleted threads of a locked account private.
    let everLocked = Set(events.filter { $0.type == "lock" }.map(\.user))
    let deletions = events.filter { $0.type == "delete" && everLocked.contains($0.user) }
    wanted["barrier"]?.formUnion(deletions.map { "\($0.user)|7|\($0.about)|0|0" })
    let takedowns = events.filter { $0.type == "take_down" && everLocked.contains($0.user) }
    wanted["barrier"]?.formUnion(takedowns.map { "\($0.user)|8|\($0.about)|0|0" })
    for event in events where event.moderator != nil {
      // The newest suspension set the expiry, which also ended an import's suspension.
      if let until = event.terms.until { wanted["expiry"]?.insert("\(event.user)|\(event.stamp)|\(until)") }
      let prefix = "\(event.user)|2|\(Self.importID)|"
      guard event.isByGateway, found["sanction"]?.remove("\(prefix)\(event.stamp)|0") != nil else { continue }
      wanted["sanction"] = wanted["sanction"]?.filter { !$0.hasPrefix(prefix) }
      let withheld = found["withheld"] ?? []
      wanted["withheld"] = wanted["withheld"]?.filter { withheld.contains($0) || !$0.hasPrefix("\(event.user)|") }
    }
  }

  /// The rows of `ended` by which the search index remembers locks.
  var everLocked: Set<String> { Set(living.filter { $0.type == "lock" }.map { "\($0.user)|9|\($0.user)|0" }) }
}
