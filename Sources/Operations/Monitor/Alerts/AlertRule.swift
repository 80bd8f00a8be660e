/// One kind of alert: its name and severity, and when it fires and clears.
struct AlertRule: Sendable {
  /// A rule's result for one subject in one model.
  struct Finding: Sendable {
    /// "broker 2", "group analytics". Nil if the rule is about the cluster.
    var subject: String?
    /// Nil means unknown: the alert neither fires nor clears.
    var isBad: Bool?
    /// The problem certainly does not pass by itself, so the alert fires without waiting for `firesAfter`.
    var isCertain = false
    /// The problem goes on as that of the rule's `alternative`, which the texts describe.
    var isAlternative = false
    /// How long a new monitor may take the subject for well although the problem exists. Milliseconds.
    var noticedWithin: Int64 = 10_000
    /// The problem is, or may hide, in a partition where a group has never committed. A new monitor sees it there only
    /// after more records have arrived.
    var concernsUncommitted = false
    var summary = ""
    var action = ""

    static func bad(_ subject: String? = nil, _ summary: String, _ action: String) -> Finding {
      Finding(subject: subject, isBad: true, summary: summary, action: action)
    }
    static func well(_ subject: String? = nil) -> Finding { Finding(subject: subject, isBad: false) }
    static func unknown(_ subject: String? = nil) -> Finding { Finding(subject: subject, isBad: nil) }
  }

  /// The input of a rule.
  struct Context {
    var model: ClusterModel
    var settings: AlertSettings
    var commands: LocalCommands
    /// How often the controller changed within the window of the settings.
    var controllerChanges: Int
    var hasAllGroups = true

    /// Whether a subject may exist although the model does not have it.
    func mayLack(_ subject: String) -> Bool { !hasAllGroups && subject.hasPrefix("group ") }

    /// A command for the model's cluster, in backquotes.
    func command(_ words: String) -> String { "`\(commands.asking(model.servers, words))`" }

    func reason(_ code: String) -> Verdict.Reason? { model.verdict.reasons.first { $0.code == code } }
  }

  var name: String
  var severity: Severity
  /// How long the problem must last before the alert fires. Milliseconds; 0: it fires with the first model.
  var firesAfter: Int64
  /// How long the problem must be gone before the alert clears. Milliseconds.
  var clearsAfter: Int64
  /// The name of a rule for another form of the same problem. Its alert must clear before this one fires.
  var alternative: String?
  /// Subjects without a finding are well. Nil: the state of all subjects is unknown.
  var judge: @Sendable (Context) -> [Finding]?

  init(
    _ name: String, _ severity: Severity, firesAfter: Int64, clearsAfter: Int64, alternative: String? = nil,
    _ judge: @escaping @Sendable (Context) -> [Finding]?
  ) {
    self.name = name
    self.severity = severity
    self.firesAfter = firesAfter
    self.clearsAfter = clearsAfter
    self.alternative = alternative
    self.judge = judge
  }

  /// All rules. Problems that affect users, or soon will, fire with the first model. Problems that may pass by
  /// themselves must last. `CanarySlow` must last longer than a change of leader takes.
  static let all: [AlertRule] = [
    AlertRule("DiskFull", .critical, firesAfter: 0, clearsAfter: 5_000, diskFull),
    AlertRule("DataLoss", .critical, firesAfter: 0, clearsAfter: 5_000, dataLoss),
    AlertRule("DataCorrupt", .critical, firesAfter: 0, clearsAfter: 5_000, dataCorrupt),
    AlertRule("GatewayDown", .critical, firesAfter: 0, clearsAfter: 5_000, gatewayDown),
    AlertRule("WritesFailing", .critical, firesAfter: 0, clearsAfter: 5_000, writesFailing),
    AlertRule("ClusterUnreachable", .critical, firesAfter: 0, clearsAfter: 2_000, clusterUnreachable),
    AlertRule("NoController", .critical, firesAfter: 0, clearsAfter: 3_000, noController),
    AlertRule("OfflinePartitions", .critical, firesAfter: 0, clearsAfter: 3_000, offlinePartitions),
    AlertRule("UnderMinISR", .critical, firesAfter: 0, clearsAfter: 3_000, underMinISR),
    AlertRule("BrokerDown", .warning, firesAfter: 0, clearsAfter: 5_000, brokerDown),
    AlertRule("ControllerDown", .warning, firesAfter: 0, clearsAfter: 5_000, controllerDown),
    AlertRule("CanaryFailing", .critical, firesAfter: 2_000, clearsAfter: 5_000, canaryFailing),
    AlertRule("LogDirectoryOffline", .warning, firesAfter: 0, clearsAfter: 5_000, logDirectoryOffline),
    AlertRule("NoFailureTolerated", .warning, firesAfter: 0, clearsAfter: 5_000, noFailureTolerated),
    AlertRule("UnderReplicated", .warning, firesAfter: 0, clearsAfter: 5_000, underReplicated),
    AlertRule("BrokerLeft", .warning, firesAfter: 60_000, clearsAfter: 5_000, brokerLeft),
    AlertRule("BrokerNotRecovering", .warning, firesAfter: 120_000, clearsAfter: 5_000, brokerNotRecovering),
    AlertRule("ControllerFlapping", .warning, firesAfter: 0, clearsAfter: 10_000, controllerFlapping),
    AlertRule("CanarySlow", .warning, firesAfter: 12_000, clearsAfter: 10_000, canarySlow),
    AlertRule("ErrorRate", .warning, firesAfter: 10_000, clearsAfter: 10_000, errorRate),
    AlertRule("ResultsStale", .warning, firesAfter: 0, clearsAfter: 5_000, resultsStale),
    AlertRule("EventsSetAside", .warning, firesAfter: 0, clearsAfter: 5_000, eventsSetAside),
    AlertRule("ErasureOverdue", .warning, firesAfter: 0, clearsAfter: 5_000, erasureOverdue),
    AlertRule("GroupStopped", .warning, firesAfter: 0, clearsAfter: 5_000, alternative: "GroupStalled", groupStopped),
    AlertRule("GroupStalled", .warning, firesAfter: 0, clearsAfter: 5_000, alternative: "GroupStopped", groupStalled),
    AlertRule("GroupLagGrowing", .warning, firesAfter: 30_000, clearsAfter: 15_000, groupLagGrowing),
    AlertRule("RecordsGivenUp", .warning, firesAfter: 0, clearsAfter: 5_000, recordsGivenUp),
    AlertRule("RecordsDeletedUnfinished", .warning, firesAfter: 0, clearsAfter: 5_000, recordsDeletedUnfinished),
    AlertRule("DeadLettersFailing", .warning, firesAfter: 10_000, clearsAfter: 5_000, deadLettersFailing),
    AlertRule("LongTransaction", .warning, firesAfter: 0, clearsAfter: 5_000, longTransaction),
    AlertRule("MirrorStopped", .warning, firesAfter: 10_000, clearsAfter: 5_000, mirrorStopped),
    AlertRule("MirrorBehind", .warning, firesAfter: 10_000, clearsAfter: 5_000, mirrorBehind),
    AlertRule("BucketFailing", .warning, firesAfter: 0, clearsAfter: 10_000, bucketFailing),
    AlertRule("DiskSpace", .warning, firesAfter: 10_000, clearsAfter: 10_000, diskSpace),
    AlertRule("SyncsSlow", .warning, firesAfter: 30_000, clearsAfter: 10_000, syncsSlow),
    AlertRule("CertificateExpiring", .warning, firesAfter: 0, clearsAfter: 5_000, certificateExpiring),
    AlertRule("MetricsStale", .info, firesAfter: 30_000, clearsAfter: 5_000, metricsStale),
  ]
}
