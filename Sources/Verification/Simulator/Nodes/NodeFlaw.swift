package typealias NodeFlaw = SimulatedFlaw<NodeWorld>

extension NodeSimulation {
  package static let flaws = [
    NodeFlaw(ofMachines: "syncs do nothing", noticedBy: ["S1", "P4", "P5", "P18", "R10", "checker"]) {
      $0.disksIgnoreSyncs = true
    },
    // Brokers
    NodeFlaw("a broker acts before it is registered", noticedBy: ["P4", "P5", "P6", "P9", "P20"]),
    NodeFlaw("records are acknowledged before replication", noticedBy: ["P12"]),
    NodeFlaw("repeated batches are appended again", noticedBy: ["P14"]),
    NodeFlaw("batches of an old producer epoch are appended", noticedBy: ["P14"]),
    NodeFlaw("sequences may have gaps", noticedBy: ["P14"]),
    NodeFlaw("assigned replicas are not created", noticedBy: ["P19", "P20", "P21"]) { $0.add(.reassign, every: 200) },
    NodeFlaw("removed replicas stay", noticedBy: ["P19", "P20"]) { $0.add(.reassign, every: 200) },
    NodeFlaw("unclaimed logs stay", noticedBy: ["P19", "P20"]) { $0.add(.reassign, every: 200) },
    NodeFlaw("a rejected follower retries late", noticedBy: ["P21"]) {
      $0.settings.append("replica.lag.time.max.ms=5000")
      $0.add(.kill, every: 500)
    },
    NodeFlaw("a restarted leader is asked on the old connection", noticedBy: ["P21"]) {
      // It matters if a follower has just sent a request that is not a long poll. New topics and slow links make this
      // likely.
      $0.delay = .milliseconds(15) ... .milliseconds(30)
      $0.settings.append("replica.lag.time.max.ms=5000")
      $0.disturbances = []
      $0.add(.produce, every: 10)
      $0.add(.powerLoss, every: 1000)
      $0.add(.changeTopics, every: 30)
    },
    // Replication
    NodeFlaw("the high watermark does not wait for the last follower", noticedBy: ["P3", "P4"]),
    NodeFlaw("records commit with too few in-sync replicas", noticedBy: ["P3", "P4"]),
    NodeFlaw("a follower joins the ISR without the committed records", noticedBy: ["P3", "P4"]),
    // A diverged follower may also stay out of the ISR.
    NodeFlaw(
      "a leader compares only the length of a follower's log", noticedBy: ["P3", "P4", "P5", "P11", "P20"], manyCuts),
    NodeFlaw("a follower counts its whole log as committed", noticedBy: ["P5", "P6", "P7"], manyCuts),
    // Groups
    NodeFlaw("groups are served before they are loaded", noticedBy: ["G2", "G3", "G4", "T5"]),
    NodeFlaw("offset commits are answered before replication", noticedBy: ["G2", "G3", "G4", "T1", "T2", "T3", "T4"]),
    NodeFlaw("partitions that are being revoked are not stored", noticedBy: ["G3"], manyConsumers),
    NodeFlaw("a partition is assigned before its owner releases it", noticedBy: ["G3", "G4"], manyConsumers),
    NodeFlaw("an upgrade forgets what classic members own", noticedBy: ["G4"], manyConsumers),
    NodeFlaw("silent members of consumer groups stay", noticedBy: ["G5"], manyConsumers),
    // Transactions
    NodeFlaw("readers pass open transactions", noticedBy: ["T1"], manyTransactions),
    NodeFlaw("aborted transactions are not indexed", noticedBy: ["T1"], manyTransactions),
    NodeFlaw("a transaction begins without its coordinator", noticedBy: ["T1", "T3"], manyTransactions),
    NodeFlaw("a marker leaves the coordinator's word valid", noticedBy: ["T1", "T3"]) {
      // It matters if the coordinator's response is lost, and sent again after its marker.
      $0.disturbances = []
      $0.add(.startTransactor, every: 100)
      $0.delay = .microseconds(50) ... .microseconds(500)
      $0.loss = 0.03
    },
    NodeFlaw("the coordinator serves old producer epochs", noticedBy: ["T1", "T2", "T4"], manyTransactions),
    NodeFlaw("a new producer does not fence the old one", noticedBy: ["T1", "T2", "T4"], manyTransactions),
    NodeFlaw("transactions are answered before replication", noticedBy: ["T1", "T2", "T3", "T4"], manyTransactions),
    NodeFlaw("failed markers are not sent again", noticedBy: ["T1", "T2", "T3"], manyTransactions),
    NodeFlaw("a new coordinator writes no markers", noticedBy: ["T3"], manyTransactions),
    NodeFlaw("transactions never time out", noticedBy: ["T3"], manyTransactions),
    NodeFlaw("a coordinator ignores tombstones", noticedBy: ["T5"]) {
      manyTransactions(&$0)
      $0.settings.append("transactional.id.expiration.ms=50")
      $0.replace(.startTransactor, every: 500)
    },
    // Controllers
    NodeFlaw("a controller acts before its epoch is committed", noticedBy: ["P1", "P15", "P20", "R10", "S1", "P21"]),
    NodeFlaw("unclean shutdowns are ignored", noticedBy: ["P3", "P4"]) { $0.add(.powerLoss, every: 400) },
    NodeFlaw("the last complete replica is removed", noticedBy: ["P3", "P4", "P20"]) {
      $0.add(.reassign, every: 100)
      $0.add(.powerLoss, every: 100)
      $0.add(.pause, every: 200)
    },
    NodeFlaw("a voter with a new disk votes", noticedBy: ["R10", "P4", "S1"]) { $0.add(.loseDisk, every: 300) },
    NodeFlaw("snapshots have the log's newest epoch", noticedBy: ["R10", "S1"], manySnapshots),
    NodeFlaw("any replica may be elected", noticedBy: ["P3", "P4"]),
    NodeFlaw("a restarted broker joins by an old request", noticedBy: ["P3"]) {
      $0.add(.powerLossOfJoiner, every: 200)
    },
    // Logs
    NodeFlaw("truncated records are overwritten in place", noticedBy: ["P4", "P5", "P11", "P14", "P18"]) {
      $0.batchBytes = 512
      manyCuts(&$0)
    },
    NodeFlaw("a segment is added before its directory is synced", noticedBy: ["P4", "P5", "P18", "G2"]) {
      manyCuts(&$0)
      // It matters if a truncation ends a log's first segment, and nothing was synced before.
      $0.settings += [
        "log.flush.interval.ms=60000", "broker.heartbeat.interval.ms=50", "broker.session.timeout.ms=300",
      ]
    },
    NodeFlaw("a deletion is acknowledged before it is stored", noticedBy: ["P23"]) {
      // After most other faults, not all nodes may be killed.
      $0.disturbances.removeAll { $0.kind != .produce }
      $0.add(.deleteRecords, every: 200)
      $0.add(.killAll, every: 2000)
      $0.settings += ["log.flush.start.offset.checkpoint.interval.ms=60000"]
    },
    NodeFlaw("segments overlap after a truncation", noticedBy: ["P4", "P5", "P11", "P14", "P18", "S1"], manyCuts),
    NodeFlaw("high watermarks above a truncation are stored", noticedBy: ["P5", "P6", "P7"]) {
      manyCuts(&$0)
      // It matters if the checkpoint survives a power failure and the truncation does not. So the log must not be
      // synced too soon, and may only get a few new records. With more, its high watermark would be above the truncated
      // ones, and the next start would notice that.
      $0.disksWriteReplacements = true
      $0.replace(.produce, every: 100)
      // All this rarely happens together.
      $0.safetyPhase = .seconds(16)
      $0.settings.append("log.flush.interval.ms=500")
    },
    NodeFlaw("a truncation leaves an empty epoch", noticedBy: ["P20", "P21"]),
    NodeFlaw("a new leader does not record its epoch", noticedBy: ["P11"]),
    NodeFlaw("compaction removes the beginnings of leader epochs", noticedBy: ["P6", "P11", "P18"]) {
      $0.add(.loseDisk, every: 1000)
    },
    NodeFlaw("producers survive a truncation", noticedBy: ["P14"]),
    NodeFlaw("producers are read from a snapshot that is newer than the log", noticedBy: ["P14"]),
    NodeFlaw("followers forget producers", noticedBy: ["P14"]),
    NodeFlaw("one batch too few is remembered", noticedBy: ["P14"]),
    NodeFlaw("snapshots have only a producer's last batch", noticedBy: ["P14"]),
  ]

  @Sendable private static func manyConsumers(_ world: inout NodeWorld) { world.replace(.startConsumer, every: 100) }

  @Sendable private static func manyTransactions(_ world: inout NodeWorld) {
    world.replace(.startTransactor, every: 100)
    world.replace(.kill, every: 700)
  }

  /// Histories in which leaders that are cut off have synced records that no other node has. The power fails soon after
  /// these records were truncated.
  @Sendable private static func manyCuts(_ world: inout NodeWorld) {
    world.settings += [
      "log.roll.ms=60000", "log.flush.interval.ms=300", "replica.high.watermark.checkpoint.interval.ms=5",
    ]
    world.disturbances = []
    world.add(.produce, every: 5)
    world.add(.cut, every: 600)
    world.add(.powerLossAfterCut, every: 30)
  }

  /// Histories in which a new controller often dies with records that only it has, while the others create snapshots.
  @Sendable private static func manySnapshots(_ world: inout NodeWorld) {
    world.settings.append("metadata.log.max.record.bytes.between.snapshots=200")
    world.disturbances = []
    world.add(.produce, every: 20)
    world.add(.cut, every: 600)
    world.add(.pause, every: 300)
    world.add(.slowLink, every: 200)
    world.add(.reassign, every: 40)
    world.add(.powerLossAfterElection, every: 20)
  }
}
