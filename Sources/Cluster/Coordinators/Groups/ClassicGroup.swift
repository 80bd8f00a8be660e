import Primitives
import Wire

/// The states of a classic group, with Kafka's names. Dead groups are not kept.
enum GroupState: String, Sendable {
  case empty = "Empty"
  case preparingRebalance = "PreparingRebalance"
  case completingRebalance = "CompletingRebalance"
  case stable = "Stable"
}

/// One group of the classic protocol.
///
/// | state | event | next |
/// |---|---|---|
/// | Empty | a member joins | PreparingRebalance: waits for the initial delay |
/// | PreparingRebalance | all members have joined, or timeout | CompletingRebalance, or Empty without members |
/// | CompletingRebalance | the leader's assignment is in the log | Stable |
/// | CompletingRebalance, Stable | a member joins, leaves or times out | PreparingRebalance |
///
/// Only `stored` is in the log. The rest is volatile, and the next coordinator rebuilds it from `stored`.
struct ClassicGroup: Sendable {
  let id: String

  // MARK: state in the log
  var stored: GroupMetadataValue?

  // MARK: volatile state
  var state = GroupState.empty
  /// When the group entered its state, in milliseconds since 1970. Nil if the log does not say.
  var stateTimestamp: Int64?
  var generation: Int32 = 0
  var protocolType: String?
  var protocolName: String?
  /// The member that assigns partitions. If the chosen leader has left, the member that joined first.
  var leader: String? {
    get { chosenLeader ?? members.values.min { $0.order < $1.order }?.id }
    set { chosenLeader = newValue }
  }
  private(set) var chosenLeader: String?
  private(set) var members: [String: GroupMember] = [:]
  /// Static members' member ids, by instance id.
  private(set) var staticMembers: [String: String] = [:]
  /// How many members support each protocol.
  private(set) var supporters: [String: Int] = [:]
  private(set) var awaitingJoinCount = 0
  private var nextOrder: UInt64 = 0
  /// Member ids that were sent with MEMBER_ID_REQUIRED, with the time at which each expires.
  private(set) var pendingMembers: [String: Instant] = [:]
  /// Estimated memory for members and pending members. Bytes.
  private(set) var memberBytes = 0
  private(set) var pendingMemberBytes = 0
  /// Members that have not sent SyncGroup in this generation.
  var pendingSync: Set<String> = []
  var joinDeadline: Instant?
  var syncDeadline: Instant?
  /// Set while the first rebalance of an empty group waits for more members.
  var initialDelay: InitialDelay?
  /// The append of this generation's assignment, until it is replicated.
  var assignmentAppend: AppendToken?
  /// A lower bound for the group's deadlines.
  var earliestDeadline = Instant.distantFuture

  struct InitialDelay: Sendable {
    /// What remains of the rebalance timeout after the current delay.
    var remaining: TimeSpan
    /// The current delay.
    var delay: TimeSpan
    var newMemberAdded = false
  }

  init(id: String) { self.id = id }

  /// Sorted by the time at which they joined.
  var sortedMembers: [GroupMember] { places { _ in true }.map { members.values[$0] } }
  /// Those that fit, sorted by the time at which they joined.
  func sortedMembers(where fits: (GroupMember) -> Bool) -> [GroupMember] {
    places(where: fits).map { members.values[$0] }
  }
  var rebalanceTimeout: TimeSpan {
    .milliseconds(Int64(members.values.reduce(0) { max($0, $1.rebalanceTimeoutMs) }))
  }
  var allMembersJoined: Bool { awaitingJoinCount == members.count && pendingMembers.isEmpty }

  mutating func schedule(_ deadline: Instant) { earliestDeadline = min(earliestDeadline, deadline) }

  mutating func enter(_ next: GroupState, at time: Moment) {
    state = next
    stateTimestamp = time.wallClockMs
  }

  mutating func beginGeneration() { generation = generation == .max ? 0 : generation + 1 }

  // MARK: members

  mutating func addPendingMember(_ memberID: String, until deadline: Instant) {
    if pendingMembers.updateValue(deadline, forKey: memberID) == nil { pendingMemberBytes += 100 + memberID.utf8.count }
    schedule(deadline)
  }

  /// Returns false if the id was never given out or has expired.
  mutating func removePendingMember(_ memberID: String) -> Bool {
    guard pendingMembers.removeValue(forKey: memberID) != nil else { return false }
    pendingMemberBytes -= 100 + memberID.utf8.count
    return true
  }

  mutating func removePendingMembers() {
    pendingMembers = [:]
    pendingMemberBytes = 0
  }

  mutating func add(_ member: GroupMember) {
    if members.isEmpty { nextOrder = 0 }
    var member = member
    member.order = nextOrder
    nextOrder += 1
    invariant(members[member.id] == nil, "group \(id): \(member.id) joined twice")
    if let instance = member.instanceID { staticMembers[instance] = member.id }
    if member.joinToken != nil { awaitingJoinCount += 1 }
    if members.isEmpty { chosenLeader = member.id }
    members[member.id] = member
    memberBytes += member.heldBytes
    count(member.protocols, 1)
  }

  private mutating func count(_ protocols: [SupportedProtocol], _ change: Int) {
    for name in Set(protocols.lazy.map(\.name)) {
      let sum = supporters[name, default: 0] + change
      supporters[name] = sum > 0 ? sum : nil
    }
  }

  mutating func remove(_ memberID: String) -> GroupMember? {
    guard let member = members.removeValue(forKey: memberID) else { return nil }
    memberBytes -= member.heldBytes
    count(member.protocols, -1)
    if member.joinToken != nil { awaitingJoinCount -= 1 }
    if let instance = member.instanceID, staticMembers[instance] == memberID { staticMembers[instance] = nil }
    pendingSync.remove(memberID)
    // The next leader is determined when it is needed, because many members may leave at once.
    if chosenLeader == memberID { chosenLeader = nil }
    return member
  }

  /// Changes a member in place. Do not change its id, instance id or waiting JoinGroup.
  mutating func update(_ memberID: String, _ change: (inout GroupMember) -> Void) {
    guard let index = members.index(forKey: memberID) else { return }
    memberBytes -= members.values[index].heldBytes
    let before = members.values[index].protocols
    change(&members.values[index])
    memberBytes += members.values[index].heldBytes
    let after = members.values[index].protocols
    if after != before {
      count(before, -1)
      count(after, 1)
    }
  }

  /// Changes all members in place, in the order in which they joined. Do not change ids, instance ids or protocols.
  mutating func updateAll(_ change: (inout GroupMember) -> Void) {
    (memberBytes, awaitingJoinCount) = (0, 0)
    for place in places(where: { _ in true }) {
      change(&members.values[place])
      memberBytes += members.values[place].heldBytes
      if members.values[place].joinToken != nil { awaitingJoinCount += 1 }
      if !members.values[place].isExemptFromSession { schedule(members.values[place].sessionDeadline) }
    }
  }

  /// The places of the members that fit, in the order in which they joined. There may be thousands of members, and
  /// sorting their places is faster than sorting them.
  private func places(where fits: (GroupMember) -> Bool) -> [Dictionary<String, GroupMember>.Index] {
    members.indices.filter { fits(members.values[$0]) }.map { (place: $0, order: members.values[$0].order) }
      .sorted { $0.order < $1.order }.map(\.place)
  }

  /// Sets a member's waiting JoinGroup request and returns the previous one.
  @discardableResult
  mutating func setJoinToken(_ token: RequestToken?, of memberID: String) -> RequestToken? {
    guard let previous = members[memberID]?.joinToken else {
      if token != nil, members[memberID] != nil {
        members[memberID]?.joinToken = token
        awaitingJoinCount += 1
      }
      return nil
    }
    members[memberID]?.joinToken = token
    if token == nil { awaitingJoinCount -= 1 }
    return previous
  }

  /// Gives a static member a new member id and keeps its place.
  mutating func rename(_ memberID: String, to newID: String) {
    guard var member = members.removeValue(forKey: memberID) else { return }
    memberBytes += newID.utf8.count - memberID.utf8.count
    member.id = newID
    members[newID] = member
    if let instance = member.instanceID { staticMembers[instance] = newID }
    if chosenLeader == memberID { chosenLeader = newID }
    if pendingSync.remove(memberID) != nil { pendingSync.insert(newID) }
  }
}
