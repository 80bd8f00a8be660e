extension Expected {
  /// The key of a row: the user, the kind of action, and its target.
  private struct Key: Hashable {
    var user: Int64
    var kind: Int
    var target: String
  }

  /// Compares bytes, as SQLite does. Swift also calls some texts equal whose bytes differ, for example with “é”.
  private static func counted(_ keys: [String]) -> Set<String> {
    var counts: [[UInt8]: Int] = [:]
    for key in keys { counts[Array(key.utf8), default: 0] += 1 }
    return Set(counts.map { "\(String(decoding: $0.key, as: UTF8.self))|\($0.value)" })
  }

  var docs: Set<String> {
    var docs: [String: String] = [:]
    for event in living {
      if event.type == "post" {
        let tags = Self.tags(event.text).joined(separator: " ")
        docs[event.post] = "\(event.offset)|\(event.user)|\(event.id)|\(event.text)|\(tags)"
      }
      if event.type == "delete" { docs[event.about] = nil }
    }
    return Set(docs.values)
  }

  var timeline: [String: Set<String>] {
    var posts: [String: (row: String, tally: String?)] = [:]
    var bonds: [Key: String] = [:]
    for event in living {
      switch event.type {
      case "post": posts[event.post] = ("\(event.user)|\(event.id)|1|NULL|\(event.text)", nil)
      case "comment":
        posts[event.post] = ("\(event.user)|\(event.id)|2|\(event.about)|\(event.text)", "\(event.about)|4")
      case "share": posts[event.post] = ("\(event.user)|\(event.id)|3|\(event.about)|", "\(event.about)|5")
      case "delete": posts[event.about] = nil
      case "like": bonds[Key(user: event.user, kind: 1, target: event.about)] = event.id
      case "unlike": bonds[Key(user: event.user, kind: 1, target: event.about)] = nil
      case "follow": bonds[Key(user: event.user, kind: 2, target: "\(event.other)")] = event.id
      case "unfollow": bonds[Key(user: event.user, kind: 2, target: "\(event.other)")] = nil
      case "mute": bonds[Key(user: event.user, kind: 3, target: "\(event.other)")] = event.id
      case "unmute": bonds[Key(user: event.user, kind: 3, target: "\(event.other)")] = nil
      default: break
      }
    }
    return [
      "post": Set(posts.values.map(\.row)),
      "bond": Set(bonds.map { "\($0.key.user)|\($0.key.kind)|\($0.key.target)|\($0.value)" }),
      "tally": Self.counted(posts.values.compactMap(\.tally) + bonds.keys.map { "\($0.target)|\($0.kind)" }),
    ]
  }

  var notifications: [String: Set<String>] {
    let kinds = ["like": 1, "comment": 2, "share": 3, "follow": 4]
    let undone = ["unlike": 1, "unfollow": 4]
    var told: [String: (key: Key, recipient: Int64, slot: Int64)] = [:]
    var saying: [Key: [String]] = [:]
    for event in living {
      let target = event.about.isEmpty ? "\(event.other)" : event.about
      if let kind = kinds[event.type], event.other != event.user {
        let key = Key(user: event.user, kind: kind, target: target)
        told[event.id] = (key, event.other, event.time / 43_200_000)
        saying[key, default: []].append(event.id)
      } else if let kind = undone[event.type] {
        for id in saying.removeValue(forKey: Key(user: event.user, kind: kind, target: target)) ?? [] { told[id] = nil }
      } else if event.type == "delete" {
        let id = String(event.about.dropFirst(16))
        // Likes and follows are not posts.
        if let key = told[id]?.key, key.user == event.user, [2, 3].contains(key.kind) { told[id] = nil }
      }
    }
    var groups: [String: (people: Set<Int64>, newest: String)] = [:]
    for (id, row) in told {
      let group = "\(row.recipient)|\(row.slot)|\(row.key.kind)|\(row.key.target)"
      let (people, newest) = groups[group] ?? ([], "")
      groups[group] = (people.union([row.key.user]), max(newest, id))
    }
    return [
      "told": Set(
        told.map { id, row in
          "\(row.key.user)|\(row.key.kind)|\(row.key.target)|\(id)|\(row.recipient)|\(row.slot)"
        }),
      "notice": Set(groups.map { "\($0.key)|\($0.value.people.count)|\($0.value.newest)" }),
      "erased": Set(living.filter { $0.type == "delete" }.map { "\($0.user)|\($0.about.dropFirst(16))" }),
    ]
  }

  var analytics: [String: Set<String>] {
    var days: Set<String> = []
    var uses: [String: [String]] = [:]
    var everUsed: [String] = []
    for event in events {
      let isLiving = deletions[event.user] == nil
      if topic == "user-actions", isLiving { days.insert("\(event.user)|\(event.time / 86_400_000)") }
      if event.type == "delete" { uses[event.about] = nil }
      for tag in Self.tags(event.text) {
        everUsed.append("\(event.time / 3_600_000)|\(tag)")
        if isLiving { uses[event.post, default: []].append("\(event.time / 60_000)|\(tag)|\(event.user)|\(event.id)") }
      }
    }
    return [
      "amount": Self.counted(events.map { "\($0.time / 60_000)|\($0.type)" }),
      "active": days,
      "crowd": Self.counted(days.map { String($0.split(separator: "|")[1]) }),
      "tag_use": Set(uses.values.joined()),
      "tag_hour": Self.counted(everUsed),
      "views": Self.counted(events.filter { $0.type == "view" }.map { "\($0.time / 3_600_000)|\($0.about)" }),
    ]
  }

  var tastes: Set<String> {
    var last: [String: String] = [:]
    for event in living where ["like", "comment", "share", "follow"].contains(event.type) && event.other != event.user {
      last["\(event.user)|\(event.other)"] = event.id
    }
    return Set(last.map { "\($0.key)|\($0.value)" })
  }

  /// The words in a text that begin with `#`, found character by character.
  static func tags(_ text: String) -> [String] {
    var tags: [String] = []
    var tag: String?
    var follows = false
    for character in text + " " {
      let isPart = character.isLetter || character.isNumber || character == "_"
      if isPart {
        tag?.append(character)
      } else {
        if let found = tag?.lowercased(), !found.isEmpty, found.count <= 50, !tags.contains(found) {
          tags.append(found)
        }
        tag = character == "#" && !follows ? "" : nil
      }
      follows = isPart
    }
    return Array(tags.prefix(10))
  }
}
