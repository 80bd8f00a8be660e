import JSON
import Machine
import WebClient

/// The keys with which requests are signed.
struct AccessKeys: Hashable {
  var id: String
  var secret: String
  /// Only temporary keys have one.
  var token: String?
  /// Seconds since 1970. Nil if their source has named no end.
  var expiresAt: Int64?
}

extension AccessKeys {
  /// Reads the JSON of a credential process, or of a container's endpoint.
  init(json text: String, from source: String) throws(ObjectFailure) {
    let json = try? JSON(parsing: text)
    try self.init(from: source) { json?[$0]?.string }
  }

  /// Takes the fields by AWS's names. Errors quote none of them.
  init(from source: String, field: (String) -> String?) throws(ObjectFailure) {
    self.init(id: field("AccessKeyId") ?? "", secret: field("SecretAccessKey") ?? "")
    token = [field("SessionToken"), field("Token")].compactMap(\.self).first { !$0.isEmpty }
    let fitsHeaders = (id + (token ?? "")).utf8.allSatisfy { $0 > 0x20 }
    guard !id.isEmpty, !secret.isEmpty, fitsHeaders else {
      throw ObjectFailure(refusal: "\(source) gives no valid AccessKeyId and SecretAccessKey")
    }
    guard let end = field("Expiration") else { return }
    guard let seconds = Self.seconds(of: end) else {
      throw ObjectFailure(refusal: "\(source) gives an Expiration that is not like 2030-01-31T12:00:00Z")
    }
    expiresAt = seconds
  }

  /// Reads a time of RFC 3339. Without a zone it is in UTC.
  private static func seconds(of text: String) -> Int64? {
    // libcurl reads the form `20130523 20:30:00 -0330`, which has no fraction of a second.
    let (day, time) = (text.prefix(10).filter { $0 != "-" }, text.dropFirst(11).prefix(8))
    let zone = text.dropFirst(19).drop { $0 == "." || $0.isNumber }.filter { $0 != ":" }
    return time.count == 8 ? WebText.seconds(ofDate: "\(day) \(time) \(zone)") : nil
  }
}
