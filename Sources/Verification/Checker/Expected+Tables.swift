extension Expected {
  /// Compares bytes, as SQLite does. Swift also calls some texts equal whose bytes differ, for example with “é”.
  private static func counted(_ keys: [String]) -> Set<String> {
    var counts: [[UInt8]: Int] = [:]
    for key in keys { counts[Array(key.utf8), default: 0] += 1 }
    return Set(counts.map { "\(String(decoding: $0.key, as: UTF8.self))|\($0.value)" })
  }

  /// The events of these types whose posts still exist. Of copies, the first counts.
  private func posts(_ types: Set<String>, _ outcomes: Outcomes) -> [CheckedEvent] {
    var known: Set<String> = []
    return living.filter { types.contains($0.type) && outcomes.lasts($0) && known.insert($0.post).inserted }
  }

  /// The first column is the post's time, without the bits that count the posts of a millisecond.
  func docs(_ outcomes: Outcomes) -> Set<String> {
    Set(
      posts(["post", "comment"], outcomes).map { event in
        let text = outcomes.edited(event).text
        let letters = event.user.bytes.flatMap { [97 + $0 / 16, 97 + $0 % 16] }
        let author = event.user.number.map { "\($0)" } ?? String(decoding: letters, as: UTF8.self)
        return "\(min(event.time, 1 << 42))|\(event.offset)|\(event.user)|\(event.id)|"
          + "\(event.about.isEmpty ? "NULL" : event.about)|\(text)|\(grammar.terms(text)) @\(author)"
      })
  }

  func timeline(_ outcomes: Outcomes) -> [String: Set<String>] {
    let posts = posts(["post", "comment", "share"], outcomes)
    var bonds: [Outcomes.Bond: CheckedEvent] = [:]
    for event in living where outcomes.lasts(event) {
      if let bond = Outcomes.bond(of: event), bonds[bond]?.stamp ?? .min <= event.stamp { bonds[bond] = event }
    }
    let rows = posts.map { event in
      let (text, edited, attachments) = outcomes.edited(event)
      let kind = ["post": 1, "comment": 2][event.type] ?? 3
      return "\(event.user)|\(event.id)|\(kind)|\(event.about.isEmpty ? "NULL" : event.about)|\(text)|\(event.stamp)|"
        + "\(edited.map { "\($0)" } ?? "NULL")|\(attachments ?? "NULL")|\(event.appID ?? "NULL")"
    }
    let counted = bonds.keys.filter { [1, 2, 5].contains($0.kind) }.map { "\($0.target)|\($0.kind)" }
    var imported: [String: String] = [:]
    let amendments = Outcomes(events).amendments
    for event in events where ["post", "comment"].contains(event.type) && imported[event.post] == nil {
      guard event.offset < amendments[event.post]?.deletion ?? (gone.contains(event.user) ? .max : .min) else {
        continue
      }
      imported[event.post] = event.appID.map { "\(event.user)|\(event.id)|\(event.type == "post" ? 1 : 2)|\($0)" } ?? ""
    }
    let (profiles, handles) = profiles
    return [
      "look": looks,
      "post": Set(rows), "profile": profiles, "former": handles, "erased": Set(imported.values).subtracting([""]),
      "bond": Set(bonds.filter { $0.key.kind != 5 }.map { "\($0.user)|\($0.kind)|\($0.target)|\($1.id)|\($1.stamp)" }),
      "barrier": Barriers(events).rows.union(lastingHides),
      "tally": Self.counted(counted + posts.filter { $0.type == "comment" }.map { "\($0.about)|4" }),
    ].merging(moderation(posts: posts, bonds: Array(bonds.values))) { $1 }.merging(people) { $1 }.merging(traces) { $1 }
  }

  private var profiles: (Set<String>, formerHandles: Set<String>) {
    var parts: [[UInt8]: (row: String?, stamp: Int64, key: String?, since: Int64, value: String)] = [:]
    var former: [String: String] = [:]
    for event in events {
      let isLast = event.type == "account_deleted"
      for (part, value) in isLast ? ["handle": ""] : event.profile {
        let name = Array("\(event.user)|\(part)".utf8)
        let key = part == "handle" && !value.isEmpty ? grammar.key(value) : nil
        if !isLast, let newer = parts[name], newer.stamp > event.stamp {
          guard let key, key != newer.key ?? "", !event.isImported else { continue }
          former.merge(["\(event.user)|\(key)|\(newer.stamp)": "\(event.arrival)|\(value)"]) { first, _ in first }
          continue
        }
        if let old = parts[name], let was = old.key, was != key ?? "" {
          let until = event.isImported ? event.stamp : event.arrival
          former.merge(["\(event.user)|\(was)|\(until)": "\(old.since)|\(old.value)"]) { first, _ in first }
        }
        let since = parts[name].flatMap { $0.key == key ? $0.since : nil } ?? event.arrival
        let claim = key.map { "\($0)|\(since)" } ?? "NULL|NULL"
        let row = gone.contains(event.user) ? nil : "\(event.user)|\(part)|\(value)|\(event.stamp)|\(claim)"
        parts[name] = (row, event.stamp, key, since, value)
      }
    }
    return (Set(parts.values.compactMap(\.row)), Set(former.map { "\($0)|\($1)" }))
  }

  func notifications(_ outcomes: Outcomes) -> [String: Set<String>] {
    let kinds = ["like": 1, "comment": 2, "share": 3, "follow": 4]
    var told: Set<String> = []
    var groups: [String: (people: Set<CheckedUser>, newest: String)] = [:]
    for event in living where event.other != event.user && !event.isImported && outcomes.lasts(event) {
      guard let kind = kinds[event.type] else { continue }
      let slot = event.time / 43_200_000
      told.insert("\(event.user)|\(kind)|\(event.target)|\(event.id)|\(event.other)|\(slot)|\(event.stamp)")
      let group = "\(event.other)|\(slot)|\(kind)|\(event.target)"
      var (people, newest) = groups.removeValue(forKey: group) ?? ([], "")
      people.insert(event.user)
      newest = max(newest, event.id)
      groups[group] = (people, newest)
    }
    var mentions: Set<String> = []
    for (post, versions) in versions(outcomes) {
      // A name's row has the first version since which the post has always had it.
      var since: [String: String] = [:]
      for version in versions {
        let keys = grammar.mentions(version.text).prefix(20)
        let id = version.isImported ? "00000000000070008000000000000000" : version.id
        since = Dictionary(uniqueKeysWithValues: keys.map { ($0, since[$0] ?? id) })
      }
      mentions.formUnion(since.map { "\(versions[0].user)|\(post.suffix(32))|\($0.key)|\($0.value)" })
    }
    return [
      "told": told, "notice": Set(groups.map { "\($0.key)|\($0.value.people.count)|\($0.value.newest)" }),
      "mention": mentions,
    ]
  }

  /// The events that gave a post its texts, by post. A post whose edit came first never had its own text.
  private func versions(_ outcomes: Outcomes) -> [String: [CheckedEvent]] {
    var versions = outcomes.amendments.filter { !$0.value.isDeleted }.mapValues(\.edits)
    for event in posts(["post", "comment"], outcomes) where versions[event.post]?.first?.offset ?? .max > event.offset {
      versions[event.post, default: []].insert(event, at: 0)
    }
    return versions
  }

  func analytics(_ outcomes: Outcomes) -> [String: Set<String>] {
    let counted = events.filter { !$0.isImported }
    let days = Set(
      counted.filter {
        !gone.contains($0.user) && $0.moderator == nil && topic == "user-actions" && $0.type != "erased"
      }.map { [$0.user: $0.time / 86_400_000] })
    var uses: Set<String> = []
    for (post, versions) in versions(outcomes) {
      guard let last = versions.last else { continue }
      let (id, minute) = (post.suffix(32), CheckedEvent.time(of: post.suffix(32)) / 60_000)
      uses.formUnion(grammar.tags(last.text).prefix(10).map { "\(minute)|\($0.key)|\(last.user)|\(id)|\($0.shown)" })
    }
    return [
      "amount": Self.counted(counted.map { "\($0.time / 60_000)|\($0.countedType)" }),
      "active": Set(days.joined().map { "\($0.key)|\($0.value)" }),
      "crowd": Self.counted(days.joined().map { "\($0.value)" }),
      "tag_use": uses,
      "views": Self.counted(counted.filter { $0.type == "view" }.map { "\($0.time / 3_600_000)|\($0.about)" }),
    ]
  }

  var tastes: Set<String> {
    var last: [[CheckedUser]: String] = [:]
    for event in living where event.type != "account_deleted" && event.other != event.user {
      last[[event.user, event.other]] = max(last[[event.user, event.other]] ?? "", event.id)
    }
    return Set(last.map { "\($0.key[0])|\($0.key[1])|\($0.value)" })
  }
}
