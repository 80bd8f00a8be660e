import Metadata
import Primitives
import Testing
import Wire

/// All replicas of a partition had an unclean shutdown, and some lost the ends of their logs. The replica that still
/// has all committed records must lead. Otherwise the others would truncate their logs to match (KIP-966).
@Suite struct LastResortTests {
  /// Kills three brokers at once, and starts them in this order.
  private func cluster(returning order: [Int32]) -> Harness {
    var h = Harness.cluster {
      $0.minInSyncReplicas = 2
      $0.lastLeaderPatience = .seconds(3)
    }
    h.create("t", assignments: [[1, 2, 3]])
    for id in [Int32(3), 2, 1] { h.kill(id) }
    for id in order { h.start(id, incarnation: UInt64(id) * 10) }
    return h
  }

  private func tell(
    _ h: inout Harness, _ id: Int32, start: Int64 = 0, end: Int64, epoch: Int32 = 0, isWhole: Bool = true,
    inEpoch: LeaderEpoch? = nil
  ) {
    guard let topic = h.image.topicID("t"), let state = h.partition("t") else { return }
    var request = BrokerHeartbeatRequest()
    request.brokerId = id
    request.brokerEpoch = h.epochs[id] ?? -1
    request.currentMetadataOffset = Int64(h.committedCount - 1)
    request.logEnds = [
      ReplicaLogEnd(
        TopicIDPartition(topic, PartitionID(0)), leaderEpoch: inEpoch ?? state.leaderEpoch,
        lastEpoch: LeaderEpoch(epoch), endOffset: Offset(end), isWhole: isWhole)
    ]
    request.logEnds[0].startOffset = start
    #expect(h.ask(request)?.errorCode == 0)
  }

  @Test func logEndsSurviveTheWire() throws {
    var request = BrokerHeartbeatRequest()
    #expect(request.logEnds.isEmpty)
    var ends = (0..<BrokerHeartbeatRequest.mostLogEnds).map {
      ReplicaLogEnd(
        TopicIDPartition(UUID128(high: 1, low: UInt64($0)), PartitionID(2)), leaderEpoch: LeaderEpoch(3),
        lastEpoch: LeaderEpoch(2), endOffset: Offset(1 << 40), isWhole: true)
    }
    ends[7].startOffset = 9
    request.logEnds = ends
    var load = LoadReport()
    load.replicas = Array(repeating: ReplicaLoad(), count: LoadReport.mostReplicas)
    request.load = load
    let bytes = request.encoded(version: 2)
    #expect(bytes.count < 64 << 10, "a heartbeat may not be larger")
    #expect(try BrokerHeartbeatRequest.decode(bytes, version: 2).logEnds == ends)
    request.unknownTags.fields[0].bytes = [5, 1, 2]
    #expect(request.logEnds.isEmpty, "unreadable log ends are ignored")
  }

  /// The last known leader is broker 1, but its log is shorter. The order of the restarts must not matter.
  @Test(arguments: [[Int32(1), 2, 3], [3, 2, 1], [2, 1, 3]]) func whoHasTheMostLeads(_ order: [Int32]) {
    var h = cluster(returning: order)
    #expect(h.partition("t")?.hasLeader == false)
    for id in order {
      #expect(h.partition("t")?.hasLeader == false, "before all have reported")
      tell(&h, id, end: id == 1 ? 50 : 100)
    }
    #expect(h.partition("t")?.leader == BrokerID(2) && h.partition("t")?.isr.ids == [2])
  }

  @Test func theWinnerLearnsWhatWasDeletedWhileItWasAway() {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 1, start: 80, end: 100)
    tell(&h, 2, start: 90, end: 100)
    tell(&h, 3, end: 101)
    #expect(h.partition("t")?.leader == BrokerID(3))
    #expect(h.partition("t")?.deleted?.below == Offset(80), "a follower's own retention does not spread")
  }

  @Test func aLogWithoutRecordsIsComparedByItsOffset() {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 1, start: 100, end: 100, epoch: -1)
    tell(&h, 2, end: 50)
    tell(&h, 3, end: 0, epoch: -1)
    #expect(h.partition("t")?.leader == BrokerID(1))
    #expect(h.partition("t")?.deleted == nil)
  }

  @Test func anEmptiedLogFromBeforeAnUncleanElectionTakesNoNewerRecords() {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 1, end: 13)
    tell(&h, 2, start: 15, end: 15, epoch: -1)
    tell(&h, 3, end: 13)
    #expect(h.partition("t")?.leader == BrokerID(1))
    #expect(h.partition("t")?.deleted == nil)
  }

  @Test func twoDamagedLogsLeaveTheThird() {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 1, end: 50, isWhole: false)
    tell(&h, 2, end: 99, isWhole: false)
    tell(&h, 3, end: 100)
    #expect(h.partition("t")?.leader == BrokerID(3))
  }

  @Test func aLaterEpochCountsMoreThanALongerLog() {
    var h = cluster(returning: [1, 2, 3])
    for (id, end, epoch) in [(Int32(1), Int64(300), Int32(0)), (2, 100, 1), (3, 90, 1)] {
      tell(&h, id, end: end, epoch: epoch)
    }
    #expect(h.partition("t")?.leader == BrokerID(2))
  }

  @Test func ofEqualLogsTheWholeOneLeads() {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 1, end: 100, isWhole: false)
    tell(&h, 2, end: 100, isWhole: false)
    tell(&h, 3, end: 100)
    #expect(h.partition("t")?.leader == BrokerID(3))
  }

  @Test func aSoundLastLeaderWaitsOnlyAWhile() {
    var h = cluster(returning: [1, 2])
    tell(&h, 1, end: 100)
    tell(&h, 2, end: 90)
    h.run(for: .milliseconds(2800), alive: [1, 2])
    #expect(h.partition("t")?.hasLeader == false)
    h.run(for: .milliseconds(400), alive: [1, 2])
    #expect(h.partition("t")?.leader == BrokerID(1))
  }

  @Test func aDamagedOneWaitsForAllOrForAnOperator() {
    var h = cluster(returning: [1, 2])
    tell(&h, 1, end: 50, isWhole: false)
    tell(&h, 2, end: 90)
    h.run(for: .seconds(60), alive: [1, 2])
    #expect(h.partition("t")?.hasLeader == false, "3 may have the records")
    var request = ElectLeadersRequest()
    request.electionType = 1
    request.topicPartitions = nil
    _ = h.ask(request)
    #expect(h.partition("t")?.leader == BrokerID(2), "it has the longest log of those that reported")
  }

  /// The steps that docs/guides/repair.md describes for an operator when the longest log is lost.
  @Test(arguments: [false, true]) func withoutTheLongestLogAnOperatorDecides(isReplaced: Bool) {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 2, end: 100)
    h.kill(2)
    tell(&h, 1, end: 50)
    tell(&h, 3, end: 90)
    h.run(for: .seconds(60), alive: [1, 3])
    #expect(h.partition("t")?.hasLeader == false, "2 has records that the others lack")
    if isReplaced {
      h.start(2, incarnation: 99)
      tell(&h, 2, end: 0, epoch: -1)
    } else {
      var request = ElectLeadersRequest()
      request.electionType = 1
      request.topicPartitions = nil
      _ = h.ask(request)
    }
    #expect(h.partition("t")?.leader == BrokerID(3))
  }

  /// The last known leader returns with a new disk. The others compare their logs without it.
  @Test func withoutTheLastLeadersDiskTheLongestLogLeads() {
    var h = cluster(returning: [2, 3])
    h.start(1, incarnation: 99, directory: 99)
    tell(&h, 2, end: 100)
    tell(&h, 3, end: 90)
    #expect(h.partition("t")?.hasLeader == false && h.partition("t")?.lastKnownElr.isEmpty == true)
    tell(&h, 1, end: 0, epoch: -1)
    #expect(h.partition("t")?.leader == BrokerID(2))
  }

  /// All brokers start on empty disks, because their volumes are not mounted. Once one of them is, its log leads.
  @Test func emptyLogsOnNewDisksDoNotLead() {
    var h = cluster(returning: [])
    for id in [Int32(1), 2, 3] { h.start(id, incarnation: 100 + UInt64(id), directory: 100 + UInt64(id)) }
    for id in [Int32(1), 2, 3] { tell(&h, id, end: 0, epoch: -1) }
    #expect(h.partition("t")?.hasLeader == false)
    h.kill(3)
    h.start(3, incarnation: 200)
    for id in [Int32(1), 2] { tell(&h, id, end: 0, epoch: -1) }
    tell(&h, 3, end: 100)
    #expect(h.partition("t")?.leader == BrokerID(3))
  }

  @Test func anOnlyReplicaWaitsForItsDisk() {
    var h = Harness.cluster { $0.lastLeaderPatience = .seconds(3) }
    h.create("t", assignments: [[1]])
    for disk in [UInt64(101), 102] {
      h.kill(1)
      h.start(1, incarnation: disk, directory: disk)
      tell(&h, 1, end: 0, epoch: -1)
      #expect(h.partition("t")?.hasLeader == false && h.image.losses.map(\.topic) == ["t"])
    }
    h.kill(1)
    h.start(1, incarnation: 103)
    #expect(h.partition("t")?.hasLeader == true && h.image.losses.isEmpty)
  }

  @Test(arguments: [false, true]) func withoutElrsAnEmptiedOnlyReplicaIsALoss(isEmptied: Bool) {
    var h = Harness.cluster { $0.bootstrapFeatures.removeAll { $0.name == Feature.eligibleLeaders.name } }
    h.create("t", assignments: [[1]])
    h.kill(1)
    if isEmptied { h.start(1, incarnation: 101, directory: 101) } else { h.start(1, incarnation: 101) }
    #expect(h.partition("t")?.hasLeader == true)
    #expect(h.partition("t")?.mayHaveLostRecords == isEmptied)
  }

  @Test(arguments: [false, true], [false, true]) func anOlderCopyOfAnOnlyReplicaIsALoss(hasElrs: Bool, isOlder: Bool) {
    var h = Harness.cluster {
      if !hasElrs { $0.bootstrapFeatures.removeAll { $0.name == Feature.eligibleLeaders.name } }
    }
    h.create("t", assignments: [[1]])
    h.create("replicated", assignments: [[1, 2, 3]])
    let epochOfCopy = h.epochs[1] ?? -1
    h.kill(1)
    h.start(1, incarnation: 101, previous: epochOfCopy)
    h.kill(1)
    h.start(1, incarnation: 102, previous: isOlder ? epochOfCopy : h.epochs[1] ?? -1)
    #expect(h.partition("t")?.mayHaveLostRecords == isOlder)
    #expect(h.partition("replicated")?.mayHaveLostRecords == false)
  }

  enum Disk: CaseIterable { case kept, new, olderCopy }

  enum Interruption: CaseIterable { case none, failover, restart }

  /// Only brokers 1 and 2 have the last committed records. A loss is reported exactly if neither keeps its disk.
  @Test(arguments: Disk.allCases.flatMap { first in Disk.allCases.map { [first, $0] } }, Interruption.allCases)
  func losingAllInSyncReplicasIsALoss(pair: [Disk], interruption: Interruption) {
    let (first, second) = (pair[0], pair[1])
    var h = Harness.cluster {
      $0.minInSyncReplicas = 2
      $0.lastLeaderPatience = .seconds(3)
    }
    h.create("t", assignments: [[1, 2, 3]])
    for id in [Int32(3), 2, 1] { h.kill(id) }
    let disks: [(id: Int32, disk: Disk)] = [(1, first), (2, second), (3, .kept)]
    for (id, disk) in disks {
      let incarnation = 100 + UInt64(id)
      switch disk {
      case .kept: h.start(id, incarnation: incarnation)
      case .new: h.start(id, incarnation: incarnation, directory: incarnation)
      case .olderCopy: h.start(id, incarnation: incarnation, previous: 0)
      }
      if interruption == .failover { h.activate() }
      if interruption == .restart, id == 1 {
        h.kill(id)
        h.start(id, incarnation: 200, directory: disk == .new ? incarnation : nil)
      }
    }
    for (id, disk) in disks {
      let end: Int64 = disk == .new ? 0 : disk == .olderCopy || id == 3 ? 50 : 100
      tell(&h, id, end: end, epoch: end == 0 ? -1 : 0)
    }
    #expect(h.partition("t")?.hasLeader == true)
    #expect(h.partition("t")?.mayHaveLostRecords == (first != .kept && second != .kept))
  }

  @Test(arguments: [1, 2]) func disksThatHaveCaughtUpAreNoLossAfterACrashOfAll(minimum: Int) {
    var h = Harness.cluster {
      $0.minInSyncReplicas = minimum
      $0.lastLeaderPatience = .seconds(3)
    }
    h.create("t", assignments: [[1, 2, 3]])
    for id in [Int32(1), 2, 3] {
      h.kill(id)
      h.start(id, incarnation: 100 + UInt64(id), directory: 100 + UInt64(id))
      _ = h.alterPartition("t", isr: [1, 2, 3])
      #expect(h.partition("t")?.isr.count == 3)
    }
    for id in [Int32(3), 2, 1] { h.kill(id) }
    h.activate()
    for id in [Int32(1), 2, 3] { h.start(id, incarnation: 200 + UInt64(id), directory: 100 + UInt64(id)) }
    for id in [Int32(1), 2, 3] { tell(&h, id, end: 100) }
    #expect(h.partition("t")?.hasLeader == true && h.partition("t")?.mayHaveLostRecords == false)
  }

  @Test func anOfflinePartitionWithOneReplicaDoesNotMakeOthersALoss() {
    var h = Harness.cluster {
      $0.minInSyncReplicas = 1
      $0.lastLeaderPatience = .seconds(3)
    }
    h.create("t", assignments: [[1, 2]])
    h.create("single", assignments: [[2]])
    h.kill(2)
    h.start(2, incarnation: 102, directory: 102)
    _ = h.alterPartition("t", isr: [1, 2])
    for id in [Int32(1), 2] { h.kill(id) }
    h.start(1, incarnation: 201)
    h.start(2, incarnation: 202, directory: 102)
    for id in [Int32(1), 2] { tell(&h, id, end: 100) }
    #expect(h.partition("t")?.hasLeader == true && h.partition("t")?.mayHaveLostRecords == false)
    #expect(h.partition("single")?.awaitsDisk == true)
  }

  /// Voters 2 and 3 get new disks. That is safe only if this controller saw 2 recover before 3 failed.
  @Test(arguments: [false, true], [false, true]) func aMajorityOfNewVotersIsALoss(isNewTerm: Bool, isUnfenced: Bool) {
    var h = Harness.cluster()
    if isNewTerm { h.activate() }
    h.showQuorum()
    for id in [Int32(2), 3] {
      h.kill(id)
      let response = h.register(id, incarnation: 100 + UInt64(id)) { $0.logDirs = [UUID128(high: 8, low: UInt64(id))] }
      #expect(response.errorCode == 0)
      if isUnfenced { h.heartbeat(id) }
    }
    #expect(h.image.broker(BrokerID(2))?.mayHaveLostMetadata == false)
    #expect(h.image.broker(BrokerID(3))?.mayHaveLostMetadata == (isNewTerm || !isUnfenced))
  }

  /// With `min.insync.replicas=1`, the leader may commit alone, but only after the follower has left the ISR.
  @Test(arguments: [false, true]) func losingTheLeadersDiskIsALossIfItLedAlone(ledAlone: Bool) {
    var h = Harness.cluster {
      $0.minInSyncReplicas = 1
      $0.lastLeaderPatience = .seconds(3)
    }
    h.create("t", assignments: [[1, 2]])
    if ledAlone { h.kill(2) }
    h.kill(1)
    if !ledAlone { h.kill(2) }
    h.start(2, incarnation: 102)
    h.start(1, incarnation: 101, directory: 101)
    tell(&h, 1, end: 0, epoch: -1)
    tell(&h, 2, end: 50)
    #expect(h.partition("t")?.leader == BrokerID(2))
    #expect(h.partition("t")?.mayHaveLostRecords == ledAlone)
  }

  @Test func anOnlyReplicaThatWasCopiedToAnotherDiskLeads() {
    var h = Harness.cluster { $0.lastLeaderPatience = .seconds(3) }
    h.create("t", assignments: [[1]])
    h.kill(1)
    h.start(1, incarnation: 101, directory: 101)
    tell(&h, 1, end: 100)
    #expect(h.partition("t")?.hasLeader == true)
  }

  /// The disks were replaced long ago, one after the other. The partition is simply empty.
  @Test func emptyLogsOnReplacedDisksLead() {
    var h = Harness.cluster {
      $0.minInSyncReplicas = 2
      $0.lastLeaderPatience = .seconds(3)
    }
    h.create("t", assignments: [[1, 2, 3]])
    for id in [Int32(1), 2, 3] {
      h.kill(id)
      h.start(id, incarnation: 100 + UInt64(id), directory: 100 + UInt64(id))
      h.alterPartition("t", isr: [1, 2, 3])
    }
    #expect(h.partition("t")?.isr.count == 3)
    for id in [Int32(3), 2, 1] { h.kill(id) }
    for id in [Int32(1), 2, 3] { h.start(id, incarnation: 200 + UInt64(id), directory: 100 + UInt64(id)) }
    #expect(h.partition("t")?.hasLeader == false)
    for id in [Int32(1), 2, 3] { tell(&h, id, end: 0, epoch: -1) }
    #expect(h.partition("t")?.hasLeader == true)
  }

  @Test func whatAnEarlierLifeToldIsForgotten() {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 1, end: 50)
    tell(&h, 2, end: 100)
    h.kill(2)
    h.start(2, incarnation: 99)
    tell(&h, 3, end: 100)
    #expect(h.partition("t")?.hasLeader == false, "2 may have lost its log's end meanwhile")
    tell(&h, 2, end: 40)
    #expect(h.partition("t")?.leader == BrokerID(3))
  }

  /// A new controller has no reports yet.
  @Test func aNewControllerComparesAnew() {
    var h = cluster(returning: [1, 2, 3])
    tell(&h, 1, end: 50)
    tell(&h, 2, end: 100)
    h.activate()
    tell(&h, 3, end: 90)
    #expect(h.partition("t")?.hasLeader == false)
    tell(&h, 1, end: 50)
    tell(&h, 2, end: 100, inEpoch: LeaderEpoch(0))
    #expect(h.partition("t")?.hasLeader == false, "the log may have grown since this report")
    tell(&h, 2, end: 100)
    #expect(h.partition("t")?.leader == BrokerID(2))
  }
}
