import Machine
import Metadata
import Primitives
import Testing
import Tiering

@testable import Backup

private let tiered = ["remote.storage.enable": "true"]
private let lostMiddle = ["posts-0: offsets 1 to 1 are missing or damaged"]

@Suite struct DamagedBackups {
  private let old: OldCluster

  init() throws { old = try OldCluster() }

  @Test func damageUnderAnOldTagIsNamedAndPassedOnlyWhenAllowed() throws {
    try old.addTopic("posts")
    old.damage("posts", at: 1)
    #expect(try old.refusal().findings?.partitions.first?.badObjects == [old.pieceKey("posts", at: 1)])
    #expect(try old.restore { $0.allowsLoss = true }.exceptions == lostMiddle)
    #expect(try old.restoredOffsets("posts") == [0, 2])
  }

  @Test(arguments: [true, false]) func deletionsOfADisabledBackupAreNamedUntilAllHasCaughtUp(
    catalogIsLast: Bool
  ) throws {
    try old.addTopic("posts")
    try old.addTopic("archive")
    old.now += day
    _ = old.bucket.perform(.put(old.layout.backupDisabledAt, Array("\(old.now)".utf8)))
    try old.changeManifest(of: "posts") { $0.advanceStart(to: Offset(2)) }
    let deleted = ["posts-0: offsets 0 to 1 were deleted"]
    #expect(try old.restoration().check().exceptions == deleted)

    old.now += day
    try old.report(catalogIsLast ? ["posts", "archive"] : ["posts"], catalog: !catalogIsLast)
    #expect(try old.restoration().check().exceptions == deleted)
    try old.report(["archive"], catalog: true)
    #expect(try old.restoration().check().exceptions == [])
  }

  @Test func aCheckReadsTieredRecordsAndWritesNothing() throws {
    try old.addTopic("posts", tiered)
    old.damage("posts", at: 1)
    #expect(try old.restoration().check().exceptions == lostMiddle)
    #expect(old.written == [])
    #expect(try old.refusal { $0.readsAll = true }.findings?.exceptions == lostMiddle)
  }

  @Test func aRestoreReadsSmallTieredTopicsAndNamesTheOthers() throws {
    try old.addTopic("posts", tiered)
    old.damage("posts", at: 1)
    #expect(try old.refusal().findings?.exceptions == lostMiddle)
    #expect(try old.restore { $0.tieredBytes = 100 }.unreadTopics == ["posts"])
    old.disks = [:]
    #expect(try old.refusal { $0.readsAll = true }.findings?.exceptions == lostMiddle)
  }

  @Test(arguments: [false, true]) func theSpareStandsInForTheCatalog(isMissing: Bool) throws {
    try old.addTopic("posts")
    let moment = old.now
    old.bucket.objects[old.layout.catalog]?.bytes[70] ^= 1
    if isMissing { old.bucket.objects[old.layout.catalog] = nil }
    let findings = try old.restore()
    #expect(findings.usesSpareCatalog && findings.completeAt == moment)
    #expect(try old.restoredOffsets("posts") == [0, 1, 2])
    #expect(try !old.restoration().check().usesSpareCatalog)
  }

  @Test func withoutASoundCatalogNothingIsChanged() throws {
    try old.addTopic("posts")
    for key in [old.layout.catalog, old.layout.spareCatalog] { old.bucket.objects[key]?.bytes[70] ^= 1 }
    #expect(try old.refusal { $0.allowsLoss = true } == .damagedCatalog(key: "old/catalog"))
  }

  @Test func topicsThatTheCatalogLacksAreNamed() throws {
    try old.addTopic(InternalTopics.transactions)
    let older = old.bucket.objects[old.layout.catalog]
    try old.addTopic("posts", tiered)
    old.bucket.objects[old.layout.catalog] = older
    let folders = try old.restore().unknownFolders
    #expect(folders.map { $0 + "0/manifest" } == [old.manifestKey("posts")])
    #expect(try old.restoration().check().unknownFolders == folders)
  }

  @Test func damageAfterTheFirstNodeCostsOnlyWhatNoNodeHas() throws {
    try old.addTopic("likes", on: [1, 2])
    try old.addTopic("posts", on: [2])
    let first = try old.restore(node: 1, voters: [1, 2])
    old.damage("likes", at: 1)
    old.damage("posts", at: 1)
    #expect(try old.refusal(node: 2, voters: [1, 2]).findings?.hasLoss == true)
    let second = try old.restore(node: 2, voters: [1, 2]) { $0.allowsLoss = true }
    #expect(second.exceptions == lostMiddle && second.completeAt == first.completeAt)
    #expect(try old.restoredOffsets("posts", node: 2) == [0, 2])
    // With a gap, this log could lead instead of the whole one.
    #expect(try old.restoredOffsets("likes", node: 2) == [])
  }

  @Test func aLostManifestIsMadeAgainFromItsPieces() throws {
    try old.addTopic("posts")
    old.bucket.objects[old.manifestKey("posts")] = nil
    let findings = try old.restore()
    #expect(findings.exceptions == [] && findings.partitions[0].badObjects == [old.manifestKey("posts")])
    #expect(try old.restoredOffsets("posts") == [0, 1, 2])
  }

  @Test func anOlderManifestIsMadeAgainFromThePieces() throws {
    try old.addTopic("posts")
    try old.putOlderManifestBack(of: "posts")
    let findings = try old.restore()
    #expect(findings.exceptions == [] && findings.partitions[0].badObjects == [old.manifestKey("posts")])
    #expect(try old.restoredOffsets("posts") == [0, 1, 2])
  }

  @Test func anOlderManifestDoesNotHideADamagedPiece() throws {
    try old.addTopic("posts")
    try old.putOlderManifestBack(of: "posts")
    old.damage("posts", at: 1)
    #expect(try old.refusal().findings?.exceptions == ["posts-0: offsets 1 to 2 are missing or damaged"])
  }

  @Test(arguments: 0...2) func aPieceThatIsLostWithItsManifestIsNoticed(offset: Int) throws {
    try old.addTopic("posts")
    old.bucket.objects[old.manifestKey("posts")] = nil
    old.damage("posts", at: offset)
    #expect(
      try old.refusal().findings?.exceptions == ["posts-0: offsets \(offset) to \(offset) are missing or damaged"])
  }

  @Test func archivedRecordsAreNeitherRestoredNorGivenUp() throws {
    try old.addTopic("posts", tiered)
    let archived = old.pieceKey("posts", at: 0)
    old.failure = { if case .get(archived, _) = $0 { ObjectFailure(refusal: "archived") } else { nil } }
    let expected = RestoreRefusal.refusedByStore(TopicPartition("posts", PartitionID(0)), reason: "archived")
    #expect(try old.refusal { $0.allowsLoss = true } == expected)
  }

  @Test func aBusyStoreIsWaitedOut() throws {
    try old.addTopic("posts")
    let calmAt = old.now + 120_000
    old.failure = { [unowned old] _ in old.now < calmAt ? ObjectFailure(.unavailable, "503") : nil }
    try old.restore()
    #expect(try old.restoredOffsets("posts") == [0, 1, 2])
  }

  @Test func aRepeatedRestoreSkipsItsFinishedLogs() throws {
    try old.addTopic("likes")
    try old.addTopic("posts")
    let last = old.pieceKey("posts", at: 2)
    old.failure = { [unowned old] request in
      guard case .get(last, _) = request, old.written.contains("old/catalog") else { return nil }
      return ObjectFailure(.unavailable, "503")
    }
    #expect(throws: ObjectFailure.self) { try old.restore() }
    old.failure = { _ in nil }
    old.read = []
    try old.restore()
    #expect(!old.read.contains(old.pieceKey("likes", at: 0)))
    #expect(try old.restoredOffsets("likes") == [0, 1, 2])
  }

  @Test(arguments: [false, true]) func aRestoreThatEndsAtAnyRequestGivesTheSameWhenRepeated(makesCopy: Bool) throws {
    for requests in 0... {
      let old = try OldCluster()
      try old.addTopic("posts")
      old.damage("posts", at: 1)
      let moment = old.now
      var restoration = try old.restoration(makesCopy ? "cluster.id=new" : "")
      restoration.makesCopy = makesCopy
      restoration.allowsLoss = true
      var left = requests
      old.failure = { _ in
        left -= 1
        return left < 0 ? ObjectFailure(refusal: "interrupted") : nil
      }
      let wasInterrupted = (try? restoration.run()) == nil
      old.failure = { _ in nil }
      let findings = try restoration.run()
      #expect(findings.exceptions == lostMiddle && findings.completeAt == moment, "after \(requests) requests")
      #expect(try old.restoredOffsets("posts") == [0, 2])
      let copiedPieces = old.written.filter { $0.contains("/topics/") && !$0.hasSuffix("manifest") }
      #expect(copiedPieces.count == (makesCopy ? 2 : 0))
      guard wasInterrupted else { break }
    }
  }
}
