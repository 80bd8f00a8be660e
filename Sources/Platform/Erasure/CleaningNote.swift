import JSON

/// What a platform's views record about erasure: the last one that has cleaned them, and the copies that it could not
/// reach. Deletions count as pending while such a copy remains. A standby has its own note, but cannot write the journal.
package struct CleaningNote: Sendable, Equatable {
  /// The journal at the time of the cleaning. Empty if there was none.
  package private(set) var journal: Journal
  /// The names of the copies that may still have erased text.
  package private(set) var copies: [String] = []
  /// Those that the operator has accepted. They are forgotten when they are gone.
  package private(set) var dismissed: [String] = []
  /// When the first of the copies was found, in Unix milliseconds.
  package private(set) var copiesSince: Int64?
  private var beforeCopies = Journal()

  /// The last erasure that has left no copy.
  package var completed: Journal { copies.isEmpty ? journal : beforeCopies }

  package init(_ value: [UInt8] = []) {
    journal = Journal(value)
    guard let json = try? JSON(parsing: String(decoding: value, as: UTF8.self)) else { return }
    copies = json["copies"]?.array?.compactMap(\.string) ?? []
    dismissed = json["dismissed_copies"]?.array?.compactMap(\.string) ?? []
    copiesSince = json.number("copies_since")
    if let before = json["before_copies"] { beforeCopies = Journal(Array(before.text().utf8)) }
  }

  package var value: [UInt8] {
    var members: [(String, JSON)] = journal.members
    if !copies.isEmpty {
      members.append(("copies", .array(copies.map(JSON.string))))
      members.append(("copies_since", copiesSince.json))
      members.append(("before_copies", .object(beforeCopies.members)))
    }
    if !dismissed.isEmpty { members.append(("dismissed_copies", .array(dismissed.map(JSON.string)))) }
    return Array(JSON.object(members).text().utf8)
  }

  /// Records the erasure that has cleaned the views, and all copies that exist.
  package mutating func record(_ erasure: Journal, copies found: [String], at time: Int64) {
    beforeCopies = completed
    beforeCopies.plan = nil
    journal = erasure
    dismissed = dismissed.filter(found.contains)
    copies = Set(found).subtracting(dismissed).sorted()
    copiesSince = copiesSince ?? time
    if copies.isEmpty { complete() }
  }

  package mutating func dismiss(_ names: [String]) {
    dismissed += copies.filter(names.contains)
    copies.removeAll(where: names.contains)
    if copies.isEmpty { complete() }
  }

  private mutating func complete() {
    beforeCopies = Journal()
    copiesSince = nil
  }
}
