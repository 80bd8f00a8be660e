import Testing

@testable import Monitor

/// Models of three healthy brokers, and one change for each problem.
enum Models {
  static let start: Int64 = 1_790_000_000_000

  static func healthy(at: Int64 = start) -> ClusterModel {
    var model = ClusterModel(at: at, sequence: 1, bootstrapServers: "127.0.0.1:9092")
    model.verdict = Verdict(word: .healthy, sentence: "HEALTHY", since: start, reasons: [])
    model.tolerance = FailureTolerance(failures: 1, writesBlocked: false, reason: "3 in-sync replicas, 2 needed")
    model.controller.id = 1
    model.brokers = [1, 2, 3].map { (id: Int32) in
      var broker = BrokerView(id: id, state: .running, stateSince: start, transition: "replicas in sync")
      broker.host = "127.0.0.1"
      broker.port = 9091 + id
      broker.leaders = 19
      broker.replicas = 57
      broker.inSyncReplicas = 57
      broker.diskFreeBytes = 100 << 30
      broker.syncMilliseconds = 2
      broker.diskUsedBytes = 1 << 20
      broker.lostLogDirectories = 0
      return broker
    }
    model.partitions.total = 57
    model.partitions.offline = 0
    model.partitions.underMinISR = 0
    model.partitions.atMinISR = 0
    model.partitions.underReplicated = 0
    model.canary.producePercentile50 = 4
    model.canary.slowestMedian = 4
    model.canary.brokers = [1, 2, 3].map { (id: Int32) in
      var probe = CanaryView.Broker(id: id)
      probe.ok = true
      probe.produceMilliseconds = 3
      return probe
    }
    var group = GroupView(name: "analytics", progress: .ok, since: start)
    group.type = "classic"
    group.lag = 3
    group.lagMilliseconds = 20
    group.lagTrendPerSecond = 0
    group.members = 2
    group.committedPartitions = 3
    model.groups = [group]
    model.transactions = []
    return model
  }

  static func reason(_ code: String, _ text: String, at: Int64 = start) -> Verdict.Reason {
    Verdict.Reason(code: code, severity: .critical, text: text, since: at)
  }

  /// The change that makes an alert fire, the same model with an unknown state, and a part of the alert's summary.
  struct Trouble: Sendable, CustomTestStringConvertible {
    var name: String
    var subject: String?
    var says: String
    var bad: @Sendable (inout ClusterModel) -> Void
    var unknown: @Sendable (inout ClusterModel) -> Void
    var testDescription: String { name }

    init(
      _ name: String, _ subject: String? = nil, says: String, bad: @escaping @Sendable (inout ClusterModel) -> Void,
      unknown: @escaping @Sendable (inout ClusterModel) -> Void = { $0.verdict.word = .unknown }
    ) {
      self.name = name
      self.subject = subject
      self.says = says
      self.bad = bad
      self.unknown = unknown
    }
  }

  static func platform(_ state: PlatformView.Gateway.State, _ trouble: String? = nil) -> PlatformView {
    PlatformView(gateways: [.init(url: "http://127.0.0.1:8081", state: state, trouble: trouble, process: "running")])
  }

  static let troubles: [Trouble] = [
    Trouble("GatewayDown", "gateway", says: "users cannot post or read: the gateway does not answer") {
      $0.platform = platform(.down, "does not answer")
    } unknown: {
      $0.platform = platform(.starting)
    },
    Trouble("WritesFailing", "gateway", says: "users cannot post through the gateway: no leader") {
      $0.platform = platform(.failing, "no leader")
    } unknown: {
      $0.platform = platform(.starting)
    },
    Trouble("ControllerDown", "controller 4", says: "does not follow the quorum") {
      $0.controllers = [ControllerNodeView(id: 4, isActive: false, isVoter: true, isLive: false)]
    },
    Trouble("ResultsStale", "consumer timeline", says: "its consumer is stopped") {
      $0.platform = platform(.ready)
      $0.consumers = [ConsumerView(name: "timeline", state: "stopped")]
    } unknown: {
      $0.platform = platform(.starting)
    },
    Trouble("ErasureOverdue", says: "not erased after 28 days") {
      $0.platform = platform(.ready)
      $0.platform?.erasure = .init(oldestDeletion: $0.at - 28 * 86_400_000, isInUse: false)
    } unknown: {
      $0.platform = platform(.starting)
    },
    Trouble("EventsSetAside", says: "6 events, which users will not see (user-actions-1@7: text: is missing)") {
      $0.platform = platform(.ready)
      $0.platform?.setAside = .init(count: 6, topic: "user-actions", partition: 1, offset: 7, reason: "text: is missing")
    } unknown: {
      $0.platform = platform(.starting)
    },
    Trouble("NoController", says: "no controller for 3 s") {
      $0.controller.id = nil
      $0.verdict.reasons = [reason("no-controller", "no controller for 3 s")]
    },
    Trouble("OfflinePartitions", says: "7 of 57 partitions have no leader") {
      $0.partitions.offline = 7
    } unknown: {
      $0.partitions.offline = nil
    },
    Trouble("UnderMinISR", says: "1 of 57 partitions") {
      $0.partitions.underMinISR = 1
    } unknown: {
      $0.partitions.underMinISR = nil
    },
    Trouble("UnderReplicated", says: "38 of 57 partitions") {
      $0.partitions.underReplicated = 38
    } unknown: {
      $0.partitions.underReplicated = nil
    },
    Trouble("NoFailureTolerated", says: "38 partitions have 2 and need 2") {
      $0.tolerance = FailureTolerance(failures: 0, writesBlocked: false, reason: "38 partitions have 2 and need 2")
    } unknown: {
      $0.tolerance.failures = nil
    },
    Trouble("BrokerDown", "broker 2", says: "leader of 19 partitions: does not answer") {
      $0.brokers[1].state = .failed
      $0.brokers[1].transition = "does not answer"
    } unknown: {
      $0.brokers[1].state = .unknown
    },
    Trouble("BrokerLeft", "broker 2", says: "was shut down") {
      $0.brokers[1].state = .shutdown
    } unknown: {
      $0.brokers[1].state = .unknown
    },
    Trouble("BrokerNotRecovering", "broker 3", says: "5 of its 57 replicas not in sync") {
      $0.brokers[2].state = .recovering
      $0.brokers[2].inSyncReplicas = 52
    } unknown: {
      $0.brokers[2].state = .unknown
    },
    Trouble("CanaryFailing", "broker 1", says: "NOT_ENOUGH_REPLICAS") {
      $0.canary.brokers[0].ok = false
      $0.canary.brokers[0].error = "NOT_ENOUGH_REPLICAS"
      $0.canary.brokers[0].errorCode = 19
    } unknown: {
      $0.canary.brokers[0].ok = nil
    },
    Trouble("CanarySlow", says: "take 1.5 s") {
      $0.canary.slowestMedian = 1_500
    } unknown: {
      $0.canary.slowestMedian = nil
    },
    Trouble("ErrorRate", says: "12.5 requests fail a second: NOT_LEADER_OR_FOLLOWER 12/s, CORRUPT_MESSAGE 0.5/s") {
      $0.traffic.errorsPerSecond = [
        TrafficView.ErrorRate(code: "CORRUPT_MESSAGE", perSecond: 0.5),
        TrafficView.ErrorRate(code: "NOT_LEADER_OR_FOLLOWER", perSecond: 12),
      ]
    } unknown: {
      $0.canary.brokers = []
    },
    Trouble("GroupStopped", "group analytics", says: "900 events behind (2 min)") {
      $0.groups[0].progress = .stopped
      $0.groups[0].lag = 900
      $0.groups[0].lagMilliseconds = 121_000
    } unknown: {
      $0.groups[0].progress = .unknown
    },
    Trouble("GroupStalled", "group analytics", says: "has members but is stalled") {
      $0.groups[0].progress = .stalled
    } unknown: {
      $0.groups[0].progress = .unknown
    },
    Trouble("GroupLagGrowing", "group analytics", says: "by 250 events a second") {
      $0.groups[0].progress = .warn
      $0.groups[0].lagMilliseconds = 90_000
      $0.groups[0].lagTrendPerSecond = 250
    } unknown: {
      $0.groups[0].progress = .unknown
      $0.groups[0].lagMilliseconds = nil
    },
    Trouble("RecordsGivenUp", "group analytics", says: "has given up 2 records without a dead letter") {
      $0.groups[0].share = ShareView(recentlyDropped: 2)
    } unknown: {
      $0.groups[0].type = "share"
    },
    Trouble("RecordsDeletedUnfinished", "group analytics", says: "took up to 40 records") {
      $0.groups[0].share = ShareView(recentlyLost: 40)
    } unknown: {
      $0.groups[0].type = "share"
      $0.groups[0].members = nil
    },
    Trouble("DeadLettersFailing", "group analytics", says: "of 1 record: dlq.jobs-0 has no leader") {
      $0.groups[0].share = ShareView(waitingLetters: 1, letterTrouble: "dlq.jobs-0 has no leader")
    } unknown: {
      $0.groups[0].type = "share"
    },
    Trouble("MirrorStopped", "mirror east", says: "posts-2 has records that the source lacks") {
      let troubles = ["posts-2 has records that the source lacks"]
      $0.mirrors = [MirrorView(name: "east", source: "east-1:9092", state: "stopped", troubles: troubles)]
    },
    Trouble("MirrorBehind", "mirror east", says: "its source does not answer") {
      $0.mirrors = [MirrorView(name: "east", source: "east-1:9092", state: "disconnected", lagMilliseconds: 45_000)]
    },
    Trouble("BucketFailing", nil, says: "posts-2: the bucket answers 403") {
      $0.bucket = BucketView(problems: ["posts-2: the bucket answers 403"], problemCount: 1)
    },
    Trouble("CertificateExpiring", "broker 2", says: "expires in 29 d") {
      $0.certificates = [
        CertificateView(broker: 1, expiresAt: start + 31 * 86_400_000),
        CertificateView(broker: 2, expiresAt: start + 29 * 86_400_000),
      ]
    },
    Trouble("LongTransaction", "transaction billing", says: "holds back the readers of posts-2 at offset 40") {
      $0.transactions = [
        TransactionView(
          id: "billing", producerID: 7, state: "Ongoing", since: start - 30_000, timesOutAt: start + 900_000,
          topic: "posts", partition: 2, firstOffset: 40)
      ]
    } unknown: {
      $0.transactions = nil
    },
    Trouble("SyncsSlow", "broker 3", says: "takes 250 ms") {
      $0.brokers[2].syncMilliseconds = 250
    } unknown: {
      $0.brokers[2].syncMilliseconds = nil
    },
    Trouble("DiskSpace", "broker 3", says: "512 MiB of disk left") {
      $0.brokers[2].diskFreeBytes = 512 << 20
    } unknown: {
      $0.brokers[2].diskFreeBytes = nil
    },
    Trouble("DiskFull", says: "the disk is full on broker 2") {
      $0.verdict.reasons = [reason("disk-full", "the disk is full on broker 2")]
    },
    Trouble("DataLoss", says: "offset 4 of posts-0") {
      $0.verdict.reasons = [reason("data-loss", "offset 4 of posts-0")]
    },
    Trouble("DataCorrupt", says: "offset 4 of posts-0") {
      $0.verdict.reasons = [reason("data-corrupt", "offset 4 of posts-0")]
    },
    Trouble("LogDirectoryOffline", says: "broker 2 lost /data") {
      $0.verdict.reasons = [reason("log-directory-offline", "broker 2 lost /data")]
    } unknown: {
      $0.brokers[0].lostLogDirectories = nil
    },
    Trouble("MetricsStale", says: "broker 1's metrics page does not answer") {
      $0.verdict.reasons = [reason("stale-metrics", "broker 1's metrics page does not answer")]
    },
  ]
}
