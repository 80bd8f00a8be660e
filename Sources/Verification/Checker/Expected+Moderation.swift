/// The moderators' newest decisions in a list of events.
struct Sanctions {
  /// By post or user, as tables name them.
  private(set) var newest: [[UInt8]: CheckedEvent] = [:]
  /// For each user, the newest of an import's suspensions and of a moderator's `unsuspend`.
  private(set) var imported: [CheckedUser: CheckedEvent] = [:]

  init(_ events: [CheckedEvent]) {
    for event in events where event.moderator != nil && event.type != "dismiss" {
      let isImportsOwn = event.isByImport && event.about.isEmpty
      if isImportsOwn || event.type == "unsuspend" && !event.isByGateway,
        imported[event.user]?.stamp ?? .min <= event.stamp
      {
        imported[event.user] = event
      }
      if isImportsOwn { continue }
      let key = Self.key(event.about, event.user)
      let before = newest[key]
      if newest[key]?.stamp ?? .min <= event.stamp { newest[key] = event }
      guard event.type == "suspend", let before, before.type == "suspend" else { continue }
      let longest = max(before.terms.until ?? .max, event.terms.until ?? .max)
      newest[key]?.terms.until = longest == .max ? nil : longest
    }
  }

  private static func key(_ post: String, _ user: CheckedUser) -> [UInt8] {
    post.isEmpty ? [0] + user.bytes : Array(post.utf8)
  }

  func isSuspended(_ user: CheckedUser) -> Bool {
    newest[Self.key("", user)]?.type == "suspend" || imported[user]?.type == "suspend"
  }
  /// Whether the moderators' sanction of a decision's post or user is in force.
  func holds(for decision: CheckedEvent) -> Bool {
    ["take_down", "suspend"].contains(newest[Self.key(decision.about, decision.user)]?.type ?? "")
  }

  func isTakenDown(_ post: String) -> Bool { newest[Array(post.utf8)]?.type == "take_down" }
  /// For a post, comment, share, like or follow.
  func hide(_ event: CheckedEvent) -> Bool {
    isSuspended(event.user) || event.type != "like" && event.type != "follow" && isTakenDown(event.post)
  }
}

extension Expected {
  private static let noID = "00000000000070008000000000000000"
  static let importID = "00000000000170008000000000000000"

  /// `posts` and `bonds` are the events that the tables of these names have.
  func moderation(posts: [CheckedEvent], bonds: [CheckedEvent]) -> [String: Set<String>] {
    let sanctions = Sanctions(living)
    let states = sanctions.newest.values.map { event in
      let (kind, id) = event.about.isEmpty ? (2, Self.noID) : (1, String(event.about.suffix(32)))
      return "\(event.user)|\(kind)|\(id)|\(event.stamp)|\(["take_down", "suspend"].contains(event.type) ? 1 : 0)"
    }
    let reactions = posts.filter { $0.type != "post" } + bonds.filter { $0.type == "like" || $0.type == "follow" }
    let withheld = reactions.filter(sanctions.hide).map { event in
      let kind = ["like": 1, "follow": 2, "comment": 4][event.type] ?? 5
      return "\(event.user)|\(kind > 2 ? event.id : Self.noID)|\(kind)|\(event.target)"
    }
    let imported = sanctions.imported.map { "\($0)|2|\(Self.importID)|\($1.stamp)|\($1.type == "suspend" ? 1 : 0)" }
    let ends = sanctions.newest.values.compactMap { event in
      event.terms.until.map { "\(event.user)|\(event.stamp)|\($0)" }
    }
    var tables = cases
    tables["sanction"] = Set(states + imported)
    tables["expiry"] = Set(ends)
    tables["withheld"] = Set(withheld)
    tables["replacement"] = replacements
    return tables
  }

  /// The hides that hold, also those of deleted accounts.
  var hides: [CheckedEvent] {
    let all = events.filter { $0.type == "hide" || $0.type == "unhide" }
    let outcomes = Outcomes(all)
    return all.filter { $0.type == "hide" && outcomes.lasts($0) }
  }

  /// The rows of `barrier` for the hides of deleted accounts.
  var lastingHides: [String] {
    let ends = Dictionary(events.filter { $0.type == "account_deleted" }.map { ($0.user, $0.arrival) }) { first, _ in
      first
    }
    return hides.compactMap { hide in ends[hide.user].map { "\(hide.user)|4|\(hide.about)|\($0)|0" } }
  }

  var people: [String: Set<String>] {
    var marks: [CheckedUser: Int64] = [:]
    var names: [CheckedUser: CheckedEvent] = [:]
    for event in living {
      if event.type == "mark_read" {
        marks[event.user] = max(marks[event.user] ?? .min, min(event.until ?? event.stamp, event.arrival))
      }
      if event.profile["name"] != nil, names[event.user]?.stamp ?? .min <= event.stamp { names[event.user] = event }
    }
    let words = names.flatMap { user, event in
      grammar.terms(event.profile["name"] ?? "").utf8.split(separator: 32).map {
        "\(user)|\(String(decoding: $0, as: UTF8.self))"
      }
    }
    return ["mark": Set(marks.map { "\($0)|\($1)" }), "word": Set(words)]
  }

  /// The comments and shares that were stored, and then removed.
  var traces: [String: Set<String>] {
    var stored: [CheckedUser: [String: CheckedEvent]] = [:]
    var deleted: Set<String> = []
    var ends: [String: Int64] = [:]
    var removed: [CheckedEvent] = []
    for event in events {
      let bond = event.user.digits + event.about
      switch event.type {
      case "comment", "share":
        let isOverruled = deleted.contains(event.post) || event.type == "share" && ends[bond] ?? .min > event.stamp
        if !isOverruled, stored[event.user]?[event.post] == nil { stored[event.user, default: [:]][event.post] = event }
      case "delete":
        deleted.insert(event.about)
        if let post = stored[event.user]?.removeValue(forKey: event.about) { removed.append(post) }
      case "unshare":
        ends[bond] = max(ends[bond] ?? .min, event.stamp)
        for share in stored[event.user, default: [:]].values
        where share.type == "share" && share.about == event.about && share.stamp <= event.stamp {
          removed.append(share)
          stored[event.user]?[share.post] = nil
        }
      case "account_deleted": removed += stored[event.user, default: [:]].values
      default: break
      }
    }
    func rows(_ events: [CheckedEvent]) -> Set<String> { Set(events.map { "\($0.user)|\($0.id)|\($0.about)" }) }
    return [
      "stub": rows(removed.filter { $0.type == "comment" }),
      "unshared": rows(removed.filter { $0.type == "share" && !gone.contains($0.user) }),
    ]
  }
}
