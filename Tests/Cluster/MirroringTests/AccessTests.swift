import Mirroring
import Primitives
import Security
import Settings
import Testing
import Wire

private func right(_ user: String, _ permission: AclPermissionType = .allow) -> AccessControlEntry {
  AccessControlEntry(
    ResourcePattern(.topic, "posts"), principal: "User:\(user)", operation: .read, permission: permission)
}

@Test func fingerprintsAreThoseOfEarlierReleases() {
  var hash = ContentHash()
  hash.add("\([Int8(2), 3, 3]) 3 posts\nUser:ada\n*".utf8)
  let stored = String((hash.value ^ hash.value >> 41) & (1 << 41 - 1), radix: 36)
  #expect(RightsPlan(source: [right("ada")], local: [], copied: []).fingerprints == [stored])
}

@Test(arguments: [3500, 7001]) func anyNumberOfRightsIsRememberedAndRevoked(count: Int) throws {
  let all = (0..<count).map { right("user-\($0)") }
  var definition = MirrorDefinition(name: "east")
  definition.rights = RightsPlan(source: all, local: [], copied: []).fingerprints
  let settings = Dictionary(uniqueKeysWithValues: definition.settings.map { ($0, $1) }).compactMapValues { $0 }
  #expect(settings.allSatisfy { MirrorDefinition.field($0.key) != nil && $0.value.utf8.count <= Int16.max })
  let stored = try #require(MirrorDefinition("east", in: settings)).rights
  #expect(stored.count == count)
  let plan = RightsPlan(source: Array(all.dropFirst()), local: all, copied: stored)
  #expect(plan.deletions.filters.map(\.principalFilter) == ["User:user-0"] && plan.fingerprints == stored)
}

@Test func aDenialOutlastsTheRightThatItLimits() {
  let both = [right("ada", .deny), right("*")]
  let copied = RightsPlan(source: both, local: [], copied: []).fingerprints
  #expect(RightsPlan(source: [], local: both, copied: copied).deletions.filters.map(\.principalFilter) == ["User:*"])
  #expect(RightsPlan(source: [], local: [both[0]], copied: copied).deletions.filters.count == 1)
}

@Test func theWayBackRevokesWhatTheSuccessorHasRevoked() {
  var legacy = MirrorLegacy()
  legacy.rights = RightsPlan(source: ["both", "revoked", "gone"].map { right($0) }, local: [], copied: []).fingerprints
  let east = [right("both"), right("revoked"), right("late"), right("barred", .deny)]
  let west = ["both", "gone", "new"].map { right($0) }
  let back = WayBack(local: east, source: west, legacy: legacy)
  #expect(back.revoked == [right("revoked")] && back.kept == Array(east[2...]) && back.withheld == [right("gone")])
  let plan = RightsPlan(source: west, local: east, copied: back.rights)
  #expect(plan.deletions.filters.map(\.principalFilter) == ["User:revoked"])
  #expect(WayBack(local: east, source: west, legacy: nil).kept == [right("barred", .deny)])
}

@Test func aRightThatOnlyTheOldSourceHasRevokedStaysAwayUntilItIsGrantedThere() {
  var legacy = MirrorLegacy()
  let west = [right("gone")]
  legacy.rights = RightsPlan(source: west, local: [], copied: []).fingerprints
  let memory = WayBack(local: [], source: west, legacy: legacy).rights
  let plan = RightsPlan(source: west, local: [], copied: memory)
  #expect(plan.isEmpty && plan.withheld == west && plan.fingerprints == memory)
  #expect(RightsPlan(source: west, local: west, copied: memory).fingerprints == legacy.rights)
  #expect(RightsPlan(source: [], local: [], copied: memory).fingerprints.isEmpty)
  #expect(WayBack(local: [], source: west, legacy: legacy, isNew: true).withheld.isEmpty)
  legacy.rights = memory
  #expect(WayBack(local: west, source: [], legacy: legacy).revoked == west)
}

@Test func aDeletedMirrorLeavesItsMemoryButNoLogin() {
  var mirror = MirrorDefinition(name: "east")
  (mirror.state, mirror.source, mirror.login, mirror.rights, mirror.users) = (.promoted, "id", "secret", ["r"], ["u"])
  var settings: [String: String] = [:]
  for (name, value) in mirror.settings + mirror.deletion { settings[name] = value }
  mirror.login = ""
  #expect(MirrorDefinition.all(in: settings).isEmpty && MirrorDefinition.ended(in: settings) == [mirror])
}

/// The rounds of a mirror for the user `app`. A number stands for the salt of a password.
private struct Rounds {
  var memory: [String] = []
  var tellsStamps = true
  var unchecked: Set<String> = []
  /// The user has only SCRAM-SHA-512 here.
  var sourcesMechanism = ScramMechanism.sha512

  mutating func plan(source: UInt8?, local: UInt8?, mayDelete: Bool = true) -> UserPlan {
    func credential(_ salt: UInt8) -> ScramCredential {
      ScramCredential(salt: [salt], iterations: 4096, storedKey: [], serverKey: [])
    }
    var response = DescribeUserScramCredentialsResponse()
    if let source {
      var info = DescribeUserScramCredentialsResponse.CredentialInfo()
      info.mechanism = sourcesMechanism.rawValue
      if tellsStamps { info.addStamp(of: credential(source)) }
      response.results = [.init()]
      (response.results[0].user, response.results[0].credentialInfos) = ("app", [info])
    }
    let own: [String: ScramCredential] = local.map { ["app": credential($0)] } ?? [:]
    let plan = UserPlan(source: Passwords(response), local: Passwords([.sha512: own]), remembered: memory) { _ in
      mayDelete
    }
    memory = plan.memory
    unchecked = UserPlan.unchecked(Passwords([.sha512: own]), remembered: memory)
    return plan
  }

  /// Whether each round deletes the password here.
  mutating func run(_ steps: [(source: UInt8?, local: UInt8?)]) -> [Bool] {
    steps.map { !plan(source: $0.source, local: $0.local).request.deletions.isEmpty }
  }
}

private func deletions(_ steps: [(source: UInt8?, local: UInt8?)], after earlier: Rounds = Rounds()) -> [Bool] {
  var rounds = earlier
  return rounds.run(steps)
}

@Test func aPasswordGoesWhenOnlyTheSourceWithdrawsIt() {
  #expect(deletions([(1, 10), (nil, 10), (nil, 10), (nil, nil), (nil, 11)]) == [false, true, true, false, false])
  #expect(deletions([(1, 10), (2, 10), (2, 11), (2, 11)]) == [false, true, false, false])
  #expect(deletions([(1, 10), (1, 11), (2, 11), (3, 11)]) == [false, false, false, true])
  #expect(deletions([(nil, 10), (1, 10), (1, 11), (nil, 11)]) == [false, false, false, true])
}

@Test func aPasswordGoesAlsoIfTheSourceHasOnlyTheOtherMechanism() {
  let other = Rounds(sourcesMechanism: .sha256)
  #expect(deletions([(1, 10), (1, 10), (2, 10), (2, 11)], after: other) == [false, false, true, false])
  #expect(
    deletions([(1, 10), (nil, 10)], after: Rounds(tellsStamps: false, sourcesMechanism: .sha256)) == [false, true])
}

@Test func theWayBackNamesAUserThatItsMemoryLacks() {
  var rounds = Rounds(memory: ["other:1:2:", UserPlan.apart])
  let deleted = rounds.run([(1, 10), (1, 10)])
  #expect(deleted == [false, false] && rounds.unchecked == ["app"])
}

@Test func aSourceWithoutStampsTellsOnlyOfDeletedUsers() {
  var rounds = Rounds(tellsStamps: false)
  let before = rounds.run([(1, 10), (2, 10)])
  #expect(before == [false, false] && deletions([(nil, 10)], after: rounds) == [true])
  rounds.tellsStamps = true
  #expect(deletions([(2, 10), (3, 10)], after: rounds) == [false, true])
}

@Test func aPasswordThatCannotBeCheckedIsNamedInEveryRound() {
  for var rounds in [Rounds(tellsStamps: false), Rounds(memory: UserPlan.lostMemory)] {
    let deleted = rounds.run([(1, 10), (1, 10)])
    #expect(deleted == [false, false] && rounds.unchecked == ["app"])
    _ = rounds.run([(1, 11)])
    #expect(rounds.unchecked.isEmpty == rounds.tellsStamps)
  }
}

@Test func anAdministratorsOutdatedPasswordIsOnlyNamed() {
  var rounds = Rounds()
  _ = rounds.run([(1, 10)])
  let plan = rounds.plan(source: 2, local: 10, mayDelete: false)
  #expect(plan.outdated == ["app"] && plan.request.deletions.isEmpty)
}

@Test func theWayBackRemovesThePasswordsThatTheSuccessorHasWithdrawn() {
  var (forth, legacy) = (Rounds(), MirrorLegacy())
  legacy.users = forth.plan(source: 1, local: 10).memory
  let back = Rounds(memory: WayBack(local: [], source: [], legacy: legacy).users)
  #expect(deletions([(10, 1)], after: back) == [false] && deletions([(11, 2)], after: back) == [false])
  #expect(deletions([(11, 1)], after: back) == [true] && deletions([(nil, 1)], after: back) == [true])
}
