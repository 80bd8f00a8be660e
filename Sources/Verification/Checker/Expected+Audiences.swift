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

  var audiences: [String: Set<String>] {
    [
      "reply_limit": Set(limits.map { "\($0.user)|\($0.about.suffix(32))|\($0.repliers)|\($0.stamp)" }),
      "barrier": Set(locks.filter { gone.contains($0.user) }.map { "\($0.user)|5|\($0.user)|0|0" }),
    ]
  }

  /// The rows of `ended` by which the search index remembers locks.
  var everLocked: Set<String> { Set(living.filter { $0.type == "lock" }.map { "\($0.user)|9|\($0.user)|0" }) }
}
