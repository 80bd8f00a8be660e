import Redundancy

/// Findings about full or hung disks and data loss. They lead the verdict, because most other findings follow from them.
extension Judgement {
  static let storageCodes = ["disk-full", "disk-hung", "data-loss", "data-corrupt"]

  static func storage(_ facts: Facts) -> [Finding] {
    // Share groups have alerts of their own.
    let losses = DataLossView.all(in: facts.observation.storage).filter { $0.group == nil }
    let lost = places(losses.filter { !$0.isRepairing })
    let corrupt = places(losses.filter(\.isRepairing))
    let full = facts.brokers.map(\.view).filter { hasFullDisk($0, facts) }.map(\.id)
    let hung = facts.brokers.map(\.view).filter { $0.transition == BrokerMemory.diskHung }.map(\.id)
    var found: [Finding] = []
    func add(_ code: String, _ text: String) {
      found.append(Finding(code: code, subject: "", severity: .critical, text: text, word: .degraded))
    }
    if !full.isEmpty { add("disk-full", "the disk is full on broker\(full.count == 1 ? "" : "s") \(Phrase.ids(full))") }
    if !hung.isEmpty {
      add("disk-hung", "the disk does not respond on broker\(hung.count == 1 ? "" : "s") \(Phrase.ids(hung))")
    }
    // After a suspected power failure or an unclean election, no file shows whether anything is missing.
    let isCertain = losses.contains { loss in
      let isSuspicion = ["power", "election"].contains(loss.cause) || (loss.cause == "source" && loss.count == nil)
      return !loss.isRepairing && !isSuspicion
    }
    if !lost.isEmpty { add("data-loss", "records \(isCertain ? "are" : "may be") lost (\(lost))") }
    if !corrupt.isEmpty { add("data-corrupt", "damaged records await repair (\(corrupt))") }
    if facts.observation.isLossUnknown {
      let text = "data loss is unknown, because DescribeLogDirs timed out on every broker"
      found.append(Finding(code: "loss-unknown", subject: "", severity: .warning, text: text, word: .degraded))
    }
    return found
  }

  /// A broker notices a full disk only when a write fails, and Apache Kafka reports only its free space.
  private static func hasFullDisk(_ broker: BrokerView, _ facts: Facts) -> Bool {
    facts.observation.storage[broker.id]?.isDiskFull == true || broker.diskFreeBytes ?? .max < 1 << 20
  }

  private static func places(_ losses: [DataLossView]) -> String {
    var seen: Set<String> = []
    return Phrase.list(losses.map(\.place).filter { seen.insert($0).inserted }, most: 3)
  }
}

extension AlertRule {
  static func diskFull(_ context: Context) -> [Finding]? {
    follow(
      "disk-full", context,
      action: "free some space or enlarge the disk (docs/guides/repair.md#a-full-disk); then check that writes resume: "
        + context.command("status"))
  }

  static func dataLoss(_ context: Context) -> [Finding]? {
    follow("data-loss", context, action: "review the lost ranges, then acknowledge them: " + context.command("losses"))
  }

  static func dataCorrupt(_ context: Context) -> [Finding]? {
    follow(
      "data-corrupt", context,
      action: "start all replicas, and check that the bucket responds; to list the ranges: " + context.command("losses")
    )
  }

  private static func follow(_ code: String, _ context: Context, action: String) -> [Finding]? {
    if let reason = context.reason(code) { return [.bad(nil, reason.text, action)] }
    return context.model.verdict.word == .unknown ? nil : []
  }
}

extension AlertRule.Context {
  /// The action of alerts that follow from a full or hung disk. Nil if there is none.
  var diskAction: String? {
    if reason("disk-full") != nil { return "free disk space first; see DiskFull" }
    return reason("disk-hung").map { _ in "fix the hung disk first; see BrokerDown" }
  }
}
