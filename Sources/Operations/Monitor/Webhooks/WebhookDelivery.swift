import JSON

/// The message for one alert that fired or cleared.
struct WebhookDelivery: Sendable, Equatable {
  /// The same for every try of this delivery, so that receivers can ignore duplicates.
  var id: String
  var body: [UInt8]

  init(_ alert: Alert, _ model: ClusterModel) {
    let event = alert.state == .firing ? "fired" : "cleared"
    id = "\(alert.id)-\(event)-\(model.at)"
    let json: JSON = [
      "version": 1, "event": .string(event), "at": .integer(Int(model.at)),
      "cluster": ["id": model.clusterID.json, "bootstrapServers": .string(model.bootstrapServers)],
      "verdict": ["word": .string(model.verdict.word.rawValue), "sentence": .string(model.verdict.sentence)],
      "alert": [
        "id": .string(alert.id), "name": .string(alert.name), "severity": .string(alert.severity.rawValue),
        "state": .string(alert.state.rawValue), "subject": alert.subject.json, "summary": .string(alert.summary),
        "action": .string(alert.action), "firedAt": alert.firedAt.json, "clearedAt": alert.clearedAt.json,
        "acknowledgedBy": alert.acknowledgedBy.json,
      ],
    ]
    body = Array(json.text().utf8)
  }
}
