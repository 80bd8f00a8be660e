import Wire

/// Takes away here the users that the source has deleted, and the passwords that it has replaced.
///
/// Passwords can be neither copied nor compared. So the mirror remembers both clusters' stamps, and sees which side has
/// changed. A password that was set anew in both clusters stays, in whichever order that happened.
package struct UserPlan: Sendable {
  package private(set) var request = AlterUserScramCredentialsRequest()
  /// What the mirror must remember from now on, sorted.
  package private(set) var memory: [String] = []
  /// The source's users that have no password here.
  package let missing: Set<String>
  /// Users whose password should go, but must be left to the operator.
  package private(set) var outdated: Set<String> = []

  /// What is remembered of one password, as `OWNER:SOURCE:LOCAL:STATE`. An empty stamp means no password.
  private struct Entry {
    var source: String
    var local: String
    /// The password was replaced here, and not yet at the source.
    var isAhead = false
    /// The source may have withdrawn it before the memory began. That holds until either cluster sets a new one.
    var isDoubtful = false

    func text(for key: String) -> String { "\(key):\(source):\(local):\(isDoubtful ? "?" : isAhead ? "1" : "")" }
  }

  /// The first memory of a mirror whose clusters have a common past that nobody remembers.
  package static let lostMemory = [apart]
  /// An item in the first memory of clusters that have been apart: users that were created meanwhile are unknown.
  package static let apart = "?"
  /// Begins the stamp of a mechanism that the source lacks for a user. The rest is that of the user's other mechanism.
  private static let borrowed = "~"

  private static let mostDeletions = 1000

  package init(source: Passwords, local: Passwords, remembered: [String], mayDelete: (String) -> Bool) {
    missing = Set(source.stamps.keys.map(\.user)).subtracting(local.stamps.keys.map(\.user))
    let known = Self.entries(in: remembered)
    let owners = local.stamps.keys.sorted { ($0.user, $0.mechanism) < ($1.user, $1.mechanism) }
    let wereApart = remembered.contains(Self.apart)
    for owner in owners {
      let key = Self.key(of: owner)
      let substitute = source.stamps[owner.withOtherMechanism].map { Self.borrowed + $0 }
      var next = Entry(source: source.stamps[owner] ?? substitute ?? "", local: local.stamps[owner] ?? "")
      let isDoubtful = remembered == Self.lostMemory || wereApart && !next.source.isEmpty
      var last = known[key] ?? Entry(source: next.source, local: next.local, isDoubtful: isDoubtful)
      // The source may have added this mechanism, which withdraws nothing.
      if last.source == substitute { last.source = next.source }
      let isNewHere = Self.differ(last.local, next.local)
      if !Self.differ(last.source, next.source) {
        next.isAhead = last.isAhead || isNewHere && !last.isDoubtful
        next.isDoubtful = last.isDoubtful && !isNewHere
      } else if !isNewHere, next.source.isEmpty || !last.isAhead {
        // It is remembered until it is gone.
        next = last
        if mayDelete(owner.user) { delete(owner) } else { outdated.insert(owner.user) }
      }
      if !next.source.isEmpty || next.isDoubtful { memory.append(next.text(for: key)) }
    }
    memory.sort()
  }

  /// The users whose password here may be one that the source has withdrawn unnoticed.
  package static func unchecked(_ local: Passwords, remembered: [String]) -> Set<String> {
    let known = entries(in: remembered)
    let owners = local.stamps.keys.filter { owner in
      known[key(of: owner)].map { $0.isDoubtful || $0.source.hasSuffix(Passwords.unknownStamp) }
        ?? (remembered == lostMemory)
    }
    return Set(owners.map(\.user))
  }

  /// The memory of a mirror in the other direction.
  static func reversed(_ memory: [String]) -> [String] {
    entries(in: memory).map { Entry(source: $1.local, local: $1.source, isDoubtful: $1.isDoubtful).text(for: $0) }
      .sorted()
  }

  private static func key(of owner: Passwords.Owner) -> String { shortHash("\(owner.mechanism) \(owner.user)".utf8) }

  private static func differ(_ old: String, _ new: String) -> Bool {
    let isGone = new.isEmpty || new.hasPrefix(borrowed) && !old.hasPrefix(borrowed)
    return old != new && (isGone || ![old, new].contains { $0.hasSuffix(Passwords.unknownStamp) })
  }

  /// Plans the deletion of a password. A request may name a user only once. A later plan has the rest.
  private mutating func delete(_ owner: Passwords.Owner) {
    guard request.deletions.last?.name != owner.user, request.deletions.count < Self.mostDeletions else { return }
    var deletion = AlterUserScramCredentialsRequest.ScramCredentialDeletion()
    deletion.name = owner.user
    deletion.mechanism = owner.mechanism
    request.deletions.append(deletion)
  }

  private static func entries(in memory: [String]) -> [String: Entry] {
    var entries: [String: Entry] = [:]
    for text in memory {
      let words = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
      guard words.count == 4 else { continue }
      entries[words[0]] = Entry(
        source: words[1], local: words[2], isAhead: words[3] == "1", isDoubtful: words[3] == "?")
    }
    return entries
  }
}
