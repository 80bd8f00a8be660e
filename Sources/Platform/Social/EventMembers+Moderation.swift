/// The optional fields of reports and decisions.
///
/// Older records may use these names for fields of their own, and must stay valid. So a value that does not fit is
/// ignored here, and only the gateway refuses it, with `Event.requireEffectiveFields`.
extension EventMembers {
  func addTerms(to ruling: inout Ruling, decidedAt time: Int64) {
    if ruling.type != .dismiss, let text = try? string(.statement), !text.utf8.contains(0),
      (1...Ruling.maximumReasonBytes).contains(text.utf8.count)
    {
      ruling.statement = text
    }
    if ruling.type == .takeDown { ruling.erases = isLiteral(.erase, "true") }
    if ruling.type == .suspend, ruling.moderator != Ruling.importer, let end = self.time(.until), end > time {
      ruling.until = end
    }
    if ruling.type == .unsuspend, ruling.moderator == Ruling.timekeeper { ruling.suspendedAt = self.time(.suspendedAt) }
  }

  /// A report's `Evidence`. `bytes` is the whole value.
  func evidence(in bytes: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
    guard bytes.starts(with: Evidence.opening), let json = json(.evidence) else { return nil }
    return json.first == UInt8(ascii: "{") ? json : nil
  }

  /// Nil unless the value is a time that an id can have.
  func time(_ field: EventField) -> Int64? {
    guard let digits = json(field), let time = Int64(String(decoding: digits, as: UTF8.self)) else { return nil }
    return (0..<1 << 48).contains(time) ? time : nil
  }
}
