import JSON

/// The copy of a post or a profile that a report keeps for moderators: a JSON object, such as `{"text": "…"}`.
///
/// The gateway reads it from the results, and puts it before the other fields of the report's record. A client cannot
/// bring its own, because no field may appear twice.
package enum Evidence {
  package static let lifeDays: Int64 = 30
  /// How long after a report's arrival moderators see the copy, and erasure spares it.
  package static let lifeMilliseconds = lifeDays * 86_400_000
  /// There was nothing to copy, or the copy is erased.
  package static let nothing = Array("{}".utf8)

  /// The beginning of a record that has evidence.
  package static let opening = Array(#"{"\#(EventField.evidence.rawValue)":"#.utf8)
  /// The limit of such a record. It has room for the largest report, text and attachments, also with more escapes.
  private static let maximumRecordBytes = 8 * Event.maximumBytes

  package static func of(text: String, attachments: String?) -> [UInt8] {
    func object(attaching value: String?) -> [UInt8] {
      let rest = value.map { #","attachments":\#($0)"# } ?? ""
      return Array(#"{"text":\#(JSON.string(text).text())\#(rest)}"#.utf8)
    }
    let whole = object(attaching: attachments)
    if Blank.isObject(opening + whole + [UInt8(ascii: "}")]) { return whole }
    // The attachments are nested as deeply as a record allows, so here they fit only as a string.
    return object(attaching: attachments.map { JSON.string($0).text() })
  }

  package static func of(profile: [ProfileField: String]) -> [UInt8] {
    let members = ProfileField.allCases.compactMap { part in profile[part].map { (part.rawValue, JSON.string($0)) } }
    return Array(JSON.object(members).text().utf8)
  }

  /// A report's record with evidence.
  package static func adding(_ evidence: [UInt8], to report: [UInt8]) -> [UInt8] {
    var value = opening + evidence
    value.append(UInt8(ascii: ","))
    value += report.drop { $0 != UInt8(ascii: "{") }.dropFirst()
    return value
  }

  /// A record without its evidence, if it has any.
  package static func removed(from value: [UInt8]) -> [UInt8] {
    guard value.starts(with: opening),
      let place = value.withUnsafeBufferPointer({ try? EventMembers($0).place(.evidence) }),
      let comma = value[place.upperBound...].firstIndex(of: UInt8(ascii: ","))
    else { return value }
    return [UInt8(ascii: "{")] + value[(comma + 1)...]
  }

  /// Whether a value may be larger than `Event.maximumBytes`.
  static func excusesSize(of value: some Collection<UInt8>) -> Bool {
    value.count <= maximumRecordBytes && value.starts(with: opening)
  }
}
