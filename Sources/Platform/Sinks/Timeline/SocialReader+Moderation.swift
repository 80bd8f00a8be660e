import Database
import Primitives
import Social

/// What a gateway asks for its part in moderation.
extension SocialReader {
  /// Adds every user who has ever had a sanction, or whose post has, to a summary.
  public func reduceSanctioned<Summary: Sendable>(into initial: Summary, _ add: (inout Summary, UserID) -> Void)
    throws(DatabaseError) -> Summary
  {
    try view { view throws(DatabaseError) in
      var summary = initial
      try view.rows.scan("SELECT user FROM sanction") { add(&summary, $0.user(0)) }
      return summary
    }
  }

  package struct FoundEvidence: Sendable {
    /// How far the partitions of the reported users were before the look-up.
    package var progress: [UserID: Progress]
    /// A deleted post has `Evidence.nothing`. A post of which the results know nothing is missing.
    package var copies: [Bond.Target: [UInt8]] = [:]
  }

  /// The present content of posts and profiles, whoever may see it.
  package func evidence(about targets: Set<Bond.Target>) throws(DatabaseError) -> FoundEvidence {
    try view { view throws(DatabaseError) in
      var found = FoundEvidence(progress: try view.rows.progress(around: Set(targets.map(\.user))))
      for person in try view.people(targets.filter { $0.post == nil }.map(\.user), withBio: true) {
        found.copies[.user(person.user)] = Evidence.of(profile: person.parts)
      }
      let ids = targets.compactMap(\.post)
      let posts = try view.stored(ids)
      for (id, post) in posts { found.copies[.post(id)] = Evidence.of(text: post.text, attachments: post.attachments) }
      for deleted in try view.relations(for: [], deletionsOf: ids.filter { posts[$0] == nil }).deletions.keys {
        found.copies[deleted] = Evidence.nothing
      }
      return found
    }
  }

  /// The number of reports whose evidence is not erased.
  package func evidenceCount() throws(DatabaseError) -> Int {
    try view { view throws(DatabaseError) in
      var count = 0
      try view.rows.scan("SELECT count(*) FROM evidence") { count += Int($0.integer(0)) }
      return count
    }
  }

  /// The events that end suspensions whose time is over; at least `count`, if so many are due. Within an hour, all
  /// gateways make the same ids, so that each end counts once.
  package func dueEndsOfSuspensions(now: Int64, count: Int) throws(DatabaseError) -> [Event] {
    let hour = now - now % 3_600_000
    return try view { view throws(DatabaseError) in
      try view.rows.all("SELECT user, stamp, until FROM expiry WHERE until <= ?1 ORDER BY until LIMIT ?2", now, count) {
        row -> Event? in
        var ruling = Ruling(.lift, .user(row.user(0)), by: Ruling.timekeeper, reason: "Its time is over.")
        ruling.suspendedAt = row.integer(1)
        var hash = ContentHash()
        hash.add("\(row.user(0)) \(row.integer(1)) \(row.integer(2))".utf8)
        var end = Event(id: EventID(milliseconds: max(row.integer(2), hour), random: (0, hash.value)), ruling)
        // After the clock was set back, a suspension's stamp can be later than its expiry.
        if row.integer(1) > end.id.milliseconds { end.gatewayStamp = row.integer(1) }
        return end
      }
    }
  }
}
