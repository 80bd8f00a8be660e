/// Judges one model after another, and keeps all alerts: firing, silenced and past ones, with their times.
///
/// A pure core: the caller gives the time, and the same models always give the same alerts. Each rule (`AlertRule.all`)
/// has a state for each of its subjects:
///
/// | from | to | when |
/// |---|---|---|
/// | well | pending | the condition holds |
/// | pending | well | the condition does not hold, or is unknown |
/// | pending | firing | it held in every model for the rule's `firesAfter`, or it certainly does not pass by itself |
/// | firing | recovered | the condition does not hold |
/// | recovered | firing | it holds again |
/// | recovered | cleared | it did not hold in any model for the rule's `clearsAfter`; unknown restarts this time |
/// | cleared | firing | as from well. Within `reopensWithin` it is the same alert again, and takes twice as long to clear |
///
/// Of two rules that are each other's `alternative`, only one has an alert about a subject. An alert from before a
/// restart keeps its state until its rule confirms it, or has had the time to do so.
public struct AlertBook: Sendable {
  /// An alert that returns within this time after it cleared is the same alert. Milliseconds.
  static let reopensWithin: Int64 = 300_000
  /// The longest time until an alert clears, however often it has returned. Milliseconds.
  static let clearsAfterMax: Int64 = 300_000

  public let settings: AlertSettings
  public let commands: LocalCommands
  /// The result of the last `judge`, with later acknowledgements and silences.
  public private(set) var list = AlertList()
  /// Alerts that fired or cleared in the latest `judge`, in that order, for webhooks and the timeline. If a silence
  /// ends while its alert still fires, the alert is reported as firing (again).
  public private(set) var changes: [Alert] = []

  /// By rule, then subject.
  private var watches: [Key: Watch] = [:]
  private var silences: [String: Int64] = [:]
  private var alertsMade = 0
  private var controllerChanges: [Int64] = []
  private var lastController: Int32?
  private var cluster: (id: String?, servers: String) = (nil, "")
  /// The state before a restart, until the cluster's id tells whether it belongs here.
  private var earlier: (saved: SavedAlerts, isAdopted: Bool)?

  private struct Key: Hashable, Comparable {
    var rule: Int
    var subject: String
    static func < (a: Key, b: Key) -> Bool { (a.rule, a.subject) < (b.rule, b.subject) }
  }

  private struct Watch {
    /// While pending: since when the condition has held without interruption.
    var badSince: Int64?
    /// While recovered: since when it has not held, without interruption.
    var wellSince: Int64?
    /// The alert, if it fires, has recovered, or cleared recently.
    var alert: Alert?
    /// The alert fires, but was not reported because it was silenced.
    var isUntold = false
    var reopenings = 0
    /// The alert is from before a restart, and its rule has not found the problem since.
    var isUnconfirmed = false
    var concernsUncommitted = false

    var isFiring: Bool { alert.map { $0.state != .cleared } ?? false }
  }

  public init(settings: AlertSettings = AlertSettings(), commands: LocalCommands = LocalCommands()) {
    self.settings = settings
    self.commands = commands
  }

  /// Judges the model of one round. `at`: milliseconds since 1970. `hasAllGroups`: every coordinator has answered.
  public mutating func judge(_ model: ClusterModel, hasAllGroups: Bool = true, at: Int64) -> AlertList {
    changes = []
    identify(model)
    countControllerChange(model.controller.id, at: at)
    silences = silences.filter { $0.value > at }
    let context = AlertRule.Context(
      model: model, settings: settings, commands: commands, controllerChanges: controllerChanges.count,
      hasAllGroups: hasAllGroups)
    var waiting: [(finding: AlertRule.Finding, key: Key)] = []
    for (number, rule) in AlertRule.all.enumerated() { waiting += judge(rule, number, context, at: at) }
    for (finding, key) in waiting {
      let rule = AlertRule.all[key.rule]
      let other = Self.key(rule.alternative, key.subject).flatMap { watches[$0] }
      note(other?.isFiring == true ? .well() : finding, rule, key, at: at)
    }
    tellWhatWasSilenced()
    changes.sort { $0.state == .firing && $1.state == .cleared }
    rebuild()
    return list
  }

  /// Records that somebody takes care of an alert. False if no alert with this id fires.
  public mutating func acknowledge(id: String, by who: String, at: Int64) -> Bool {
    guard
      let key = watches.keys.sorted().first(where: { watches[$0]?.alert?.id == id && watches[$0]?.isFiring == true })
    else { return false }
    watches[key]?.alert?.acknowledgedAt = at
    watches[key]?.alert?.acknowledgedBy = who
    rebuild()
    return true
  }

  /// Silences all present and future alerts with this name until a time. Nil ends the silence.
  public mutating func silence(named name: String, until: Int64?) {
    silences[name] = until
    rebuild()
  }

  private static func key(_ name: String?, _ subject: String?) -> Key? {
    AlertRule.all.firstIndex { $0.name == name }.map { Key(rule: $0, subject: subject ?? "") }
  }

  /// Returns the new problems that must wait until the rule's alternative has been judged.
  private mutating func judge(
    _ rule: AlertRule, _ number: Int, _ context: AlertRule.Context, at: Int64
  ) -> [(finding: AlertRule.Finding, key: Key)] {
    let findings = rule.judge(context)
    var waiting: [(finding: AlertRule.Finding, key: Key)] = []
    var named: Set<String> = []
    for finding in findings ?? [] {
      let key = Key(rule: number, subject: finding.subject ?? "")
      named.insert(key.subject)
      if rule.alternative != nil, finding.isBad == true, watches[key]?.isFiring != true {
        waiting.append((finding, key))
      } else {
        note(finding, rule, key, at: at)
      }
    }
    // Watched subjects that the rule did not name are well, or unknown if the rule knows nothing at all.
    for key in watches.keys.filter({ $0.rule == number && !named.contains($0.subject) }).sorted() {
      let isUnseen = watches[key]?.isUnconfirmed == true && context.mayLack(key.subject)
      note(findings == nil || isUnseen ? .unknown() : .well(), rule, key, at: at)
    }
    return waiting
  }

  private mutating func note(_ finding: AlertRule.Finding, _ rule: AlertRule, _ key: Key, at: Int64) {
    var watch = watches[key] ?? Watch()
    if finding.isBad == true || finding.isAlternative {
      watch.isUnconfirmed = false
      watch.concernsUncommitted = finding.concernsUncommitted
      if watch.isFiring { watch.alert?.follow(finding, at: at) }
    }
    switch (finding.isBad, watch.isFiring) {
    case (true?, true): watch.wellSince = nil
    case (false?, true) where watch.isUnconfirmed:
      let isBlind = watch.concernsUncommitted && finding.concernsUncommitted
      watch.wellSince = isBlind ? nil : watch.wellSince ?? at
      if at - (watch.wellSince ?? at) >= finding.noticedWithin {
        watch.isUnconfirmed = false
        watch.alert?.recover(at: at)
      }
    case (true?, false):
      let since = watch.badSince ?? at
      watch.badSince = since
      let patience = settings.firesAfter[rule.name] ?? rule.firesAfter
      if finding.isCertain || at - since >= patience { fire(finding, rule, &watch, at: at) }
    case (false?, true):
      let since = watch.wellSince ?? at
      watch.wellSince = since
      if watch.alert?.state == .firing, !finding.isAlternative { watch.alert?.recover(at: at) }
      let once = settings.clearsAfter[rule.name] ?? rule.clearsAfter
      let patience = max(once, min(once << min(watch.reopenings, 10), Self.clearsAfterMax))
      if at - since >= patience { clear(rule, &watch, at: at) }
    case (nil, true): watch.wellSince = nil
    case (_, false): watch.badSince = nil
    }
    let isOver = !watch.isFiring && watch.badSince == nil
    let isForgotten = watch.alert?.clearedAt.map { at - $0 > Self.reopensWithin } ?? true
    watches[key] = isOver && isForgotten ? nil : watch
  }

  private mutating func fire(_ finding: AlertRule.Finding, _ rule: AlertRule, _ watch: inout Watch, at: Int64) {
    if var alert = watch.alert {
      list.history.removeAll { $0.id == alert.id }
      alert.fire(at: at)
      alert.summary = finding.summary
      alert.action = finding.action
      watch.reopenings += 1
      watch.alert = alert
    } else {
      alertsMade += 1
      watch.alert = Alert(
        id: "a\(alertsMade)", name: rule.name, severity: rule.severity, state: .firing, summary: finding.summary,
        action: finding.action, subject: finding.subject, firedAt: at)
    }
    watch.alert?.silencedUntil = silences[rule.name]
    watch.isUntold = silences[rule.name] != nil
    watch.wellSince = nil
    if let alert = watch.alert { changes.append(alert) }
  }

  private mutating func clear(_ rule: AlertRule, _ watch: inout Watch, at: Int64) {
    watch.badSince = nil
    watch.wellSince = nil
    watch.alert?.state = .cleared
    watch.alert?.clearedAt = at
    watch.alert?.silencedUntil = silences[rule.name]
    watch.isUntold = false
    guard let alert = watch.alert else { return }
    changes.append(alert)
    list.history.insert(alert, at: 0)
    if list.history.count > settings.historyMax { list.history.removeLast(list.history.count - settings.historyMax) }
  }

  /// Reports alerts that still fire when their silence has ended.
  private mutating func tellWhatWasSilenced() {
    for key in watches.keys.sorted() {
      guard var watch = watches[key], watch.isFiring, watch.isUntold, var alert = watch.alert,
        silences[alert.name] == nil
      else { continue }
      alert.silencedUntil = nil
      watch.isUntold = false
      watch.alert = alert
      watches[key] = watch
      changes.append(alert)
    }
  }

  private mutating func countControllerChange(_ controller: Int32?, at: Int64) {
    controllerChanges.removeAll { at - $0 > settings.controllerWindow }
    guard let controller else { return }
    if let last = lastController, last != controller { controllerChanges.append(at) }
    lastController = controller
  }

  private mutating func rebuild() {
    var firing: [(number: Int, alert: Alert)] = []
    for key in watches.keys.sorted() {
      guard let watch = watches[key], watch.isFiring, var alert = watch.alert else { continue }
      alert.silencedUntil = silences[alert.name]
      if alert.silencedUntil != nil { watches[key]?.isUntold = true }
      watches[key]?.alert = alert
      firing.append((key.rule, alert))
    }
    // Most severe first, then newest, then in the order of the table. Recovered alerts come last.
    firing.sort { a, b in
      if a.alert.state != b.alert.state { return a.alert.state == .firing }
      if a.alert.severity != b.alert.severity { return a.alert.severity > b.alert.severity }
      if a.alert.firedAt != b.alert.firedAt { return a.alert.firedAt > b.alert.firedAt }
      return (a.number, a.alert.subject ?? "") < (b.number, b.alert.subject ?? "")
    }
    list.firing = firing.map(\.alert)
  }
}

// MARK: - Restarts

extension AlertBook {
  var saved: SavedAlerts {
    let entries = watches.keys.sorted().compactMap { key -> SavedAlerts.Entry? in
      guard let watch = watches[key], watch.isFiring, let alert = watch.alert else { return nil }
      return .init(alert: alert, isUntold: watch.isUntold, concernsUncommitted: watch.concernsUncommitted)
    }
    let id = cluster.id ?? (earlier?.isAdopted == true ? earlier?.saved.clusterID : nil)
    return SavedAlerts(
      clusterID: id, servers: cluster.servers, alertsMade: alertsMade, entries: entries, silences: silences)
  }

  /// Continues an earlier book, if the models turn out to be of its cluster. Call it before the first `judge`.
  mutating func resume(from saved: SavedAlerts) {
    earlier = (saved, false)
    alertsMade = saved.alertsMade
  }

  private mutating func identify(_ model: ClusterModel) {
    cluster = (model.clusterID ?? cluster.id, model.bootstrapServers)
    guard let (saved, wasAdopted) = earlier else { return }
    let belongs = saved.belongs(to: model)
    if belongs, !wasAdopted { adopt(saved) }
    if !belongs, wasAdopted { disown(saved) }
    earlier = model.clusterID == nil ? (saved, belongs) : nil
  }

  private mutating func adopt(_ saved: SavedAlerts) {
    silences.merge(saved.silences) { newer, _ in newer }
    for entry in saved.entries {
      guard let key = Self.key(entry.alert.name, entry.alert.subject), watches[key]?.alert == nil else { continue }
      watches[key] = Watch(
        alert: entry.alert, isUntold: entry.isUntold, isUnconfirmed: entry.alert.state == .firing,
        concernsUncommitted: entry.concernsUncommitted)
    }
  }

  private mutating func disown(_ saved: SavedAlerts) {
    let ids = Set(saved.entries.map(\.alert.id))
    watches = watches.filter { !ids.contains($0.value.alert?.id ?? "") }
    silences = silences.filter { saved.silences[$0.key] != $0.value }
  }
}

extension Alert {
  fileprivate mutating func follow(_ finding: AlertRule.Finding, at: Int64) {
    if state == .recovered { fire(at: at) }
    summary = finding.summary
    action = finding.action
  }

  fileprivate mutating func fire(at: Int64) {
    state = .firing
    firedAt = at
    recoveredAt = nil
    clearedAt = nil
  }

  fileprivate mutating func recover(at: Int64) {
    state = .recovered
    recoveredAt = at
    summary = "recovered, watching; it was: \(summary)"
    action = "nothing to do: this alert clears by itself if the problem does not return"
  }
}
