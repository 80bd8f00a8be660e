import JSON

/// What an `AlertBook` needs to continue after a restart: the open alerts and the silences of one cluster.
struct SavedAlerts: Sendable, Equatable {
  struct Entry: Sendable, Equatable {
    var alert: Alert
    /// The alert was not reported, because it was silenced.
    var isUntold: Bool
    var concernsUncommitted: Bool
  }

  /// Nil if the cluster has never answered.
  var clusterID: String?
  var servers = ""
  var alertsMade = 0
  var entries: [Entry] = []
  /// The end of each silence, by the rule's name.
  var silences: [String: Int64] = [:]

  /// The addresses decide only while one of the two ids is unknown.
  func belongs(to model: ClusterModel) -> Bool {
    guard let clusterID, let present = model.clusterID else { return servers == model.bootstrapServers }
    return clusterID == present
  }

  /// The part whose change is worth a write. The texts have figures that change every second.
  var essence: SavedAlerts {
    guard !entries.isEmpty || !silences.isEmpty else { return SavedAlerts() }
    var essence = self
    for index in entries.indices {
      essence.entries[index].alert.summary = ""
      essence.entries[index].alert.action = ""
      essence.entries[index].alert.silencedUntil = nil
    }
    return essence
  }
}

extension SavedAlerts {
  private static let version = 1

  var text: String {
    let ends: [(String, JSON)] = silences.sorted { $0.key < $1.key }.map { ($0.key, $0.value.json) }
    let fields: [(String, JSON)] = [
      ("version", Self.version.json), ("clusterID", clusterID.json), ("servers", servers.json),
      ("alertsMade", alertsMade.json), ("alerts", .array(entries.map(\.json))), ("silences", .object(ends)),
    ]
    return JSON.object(fields).text() + "\n"
  }

  /// Nil if the text is damaged. Damaged entries, and those of unknown rules, are left out.
  init?(text: String) {
    guard let json = try? JSON(parsing: text), json["version"]?.integer == Self.version,
      let servers = json["servers"]?.string, let made = json["alertsMade"]?.natural
    else { return nil }
    self.init(clusterID: json["clusterID"]?.string, servers: servers, alertsMade: Int(made))
    entries = (json["alerts"]?.array ?? []).compactMap { Entry($0) }
    for rule in AlertRule.all { silences[rule.name] = json["silences"]?[rule.name]?.natural }
  }
}

extension SavedAlerts.Entry {
  fileprivate var json: JSON {
    let fields: [(String, JSON)] = [
      ("id", alert.id.json), ("name", alert.name.json), ("subject", alert.subject.json),
      ("summary", alert.summary.json), ("action", alert.action.json), ("firedAt", alert.firedAt.json),
      ("recoveredAt", alert.recoveredAt.json), ("acknowledgedAt", alert.acknowledgedAt.json),
      ("acknowledgedBy", alert.acknowledgedBy.json), ("isUntold", isUntold.json),
      ("concernsUncommitted", concernsUncommitted.json),
    ]
    return .object(fields)
  }

  fileprivate init?(_ json: JSON) {
    guard let rule = AlertRule.all.first(where: { $0.name == json["name"]?.string }), let id = json["id"]?.string,
      let summary = json["summary"]?.string, let action = json["action"]?.string, let firedAt = json["firedAt"]?.natural
    else { return nil }
    let recoveredAt = json["recoveredAt"]?.natural
    var alert = Alert(
      id: id, name: rule.name, severity: rule.severity, state: recoveredAt == nil ? .firing : .recovered,
      summary: summary, action: action, subject: json["subject"]?.string, firedAt: firedAt, recoveredAt: recoveredAt)
    alert.acknowledgedAt = json["acknowledgedAt"]?.natural
    alert.acknowledgedBy = json["acknowledgedBy"]?.string
    self.init(
      alert: alert, isUntold: json["isUntold"]?.bool == true,
      concernsUncommitted: json["concernsUncommitted"]?.bool == true)
  }
}

extension JSON {
  /// A count or a time that is safe to compute with.
  fileprivate var natural: Int64? { integer.flatMap { (0..<1 << 53).contains($0) ? Int64($0) : nil } }
}
