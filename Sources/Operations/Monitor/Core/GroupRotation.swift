import Wire

/// Decides which of a coordinator's groups to ask about in a round, so that a round costs the broker the same however
/// many groups it has.
///
/// Idle groups take their turns apart from the others, because a cluster may have thousands that nobody uses.
struct GroupRotation: Sendable {
  typealias Group = ListGroupsResponse.ListedGroup

  /// How many idle groups to ask about in a round, and how many others.
  static let groupsPerRound = 250
  /// A longer list of groups is used for as many more rounds.
  static let namesPerRound = 2_000

  private struct Lane {
    /// By name.
    var groups: [Group] = []
    /// The last group that had its turn.
    var last: String?

    mutating func advance() -> (due: [Group], waiting: [Group]) {
      let first = last.flatMap { last in groups.firstIndex { $0.groupId > last } } ?? 0
      let ordered = Array(groups[first...]) + groups[..<first]
      let due = Array(ordered.prefix(GroupRotation.groupsPerRound))
      last = due.last?.groupId
      return (due, Array(ordered.dropFirst(due.count)))
    }
  }

  private var idle = Lane()
  private var others = Lane()
  private var roundsUntilList = 0

  var needsList: Bool { roundsUntilList <= 0 }

  mutating func note(listed: [Group]) {
    // `status` shows share groups, and has only one round.
    func isIdle(_ group: Group) -> Bool { group.groupState == "Empty" && !group.isShareGroup }
    let sorted = listed.sorted { $0.groupId < $1.groupId }
    idle.groups = sorted.filter(isIdle)
    others.groups = sorted.filter { !isIdle($0) }
    roundsUntilList = 1 + listed.count / Self.namesPerRound
  }

  /// Begins a round.
  mutating func advance() -> (due: [Group], waiting: [Group]) {
    roundsUntilList -= 1
    let first = others.advance()
    let second = idle.advance()
    return (first.due + second.due, first.waiting + second.waiting)
  }
}
