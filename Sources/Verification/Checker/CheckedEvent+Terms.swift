extension CheckedEvent {
  /// The optional fields.
  struct Terms {
    var gatewayStamp: Int64?
    var keepsFollowers = false
    var statement: String?
    var until: Int64?
    var erases = false
    var suspendedAt: Int64?
    var evidence: String?
    /// Whether a `dismiss` is about all reports of its user.
    var namesReporter = false
  }

  var isByImport: Bool { moderator?.description == "streamsocial import" }
  var isByGateway: Bool { moderator?.description == "streamsocial gateway" }

  /// Reads the optional fields. A value that does not fit is ignored.
  mutating func takeTerms(_ fields: [String: Expected.Value]) {
    func milliseconds(_ name: String) -> Int64? {
      guard case .json(let digits) = fields[name], let number = Int64(digits) else { return nil }
      return (0..<1 << 48).contains(number) ? number : nil
    }
    arrival = max(arrival, milliseconds("gateway_arrival") ?? arrival)
    terms.gatewayStamp = milliseconds("gateway_stamp")
    terms.keepsFollowers = type == "lock" && fields["keep_followers"] == .json("true")
    if type == "report", case .json(let json) = fields["gateway_evidence"], json.utf8.first == UInt8(ascii: "{") {
      terms.evidence = json
    }
    guard moderator != nil, type != "dismiss" else { return }
    if case .text(let text) = fields["statement"], (1...2000).contains(text.utf8.count), !text.utf8.contains(0) {
      terms.statement = text
    }
    terms.erases = type == "take_down" && fields["erase"] == .json("true")
    if type == "suspend", !isByImport, let end = milliseconds("until"), end > time { terms.until = end }
    if type == "unsuspend", isByGateway { terms.suspendedAt = milliseconds("suspended_at") }
  }

  /// The author's `delete` that has the same effect as a final takedown. As an imported event, it is in no count.
  var includedDeletion: CheckedEvent? {
    guard terms.erases else { return nil }
    var deletion = self
    deletion.type = "delete"
    deletion.moderator = nil
    deletion.reason = ""
    deletion.terms = Terms()
    deletion.isImported = true
    return deletion
  }
}
