import Checker
import JSON
import Language

/// Parses a record's value for the checker. It does not use the consumers' JSON parser.
package enum RecordFields {
  private static let deepest = 64
  private static let longest = 65_536
  private static let names: Set<String> = [
    "repliers", "means", "gateway_stamp", "gateway_arrival", "keep_followers",
    "id", "type", "user_id", "post_id", "target_id", "text", "millis", "reaction", "host", "detail", "name", "handle",
    "picture", "bio", "attachments", "visibility", "imported", "app_id", "reason", "until",
    "statement", "erase", "reporter_id", "suspended_at", "gateway_evidence",
  ]

  /// Nil if the value is not a JSON object, is too long or too deeply nested, or has a known field twice.
  package static func of(_ value: [UInt8]) -> [String: Expected.Value]? {
    let hasEvidence = value.starts(with: #"{"gateway_evidence":"#.utf8)
    guard value.count <= (hasEvidence ? 8 * longest : longest), let members = try? JSON.members(of: value) else { return nil }
    var fields: [String: Expected.Value] = [:]
    for (name, value, text) in members {
      if depth(of: value) > deepest { return nil }
      var field = Expected.Value.json(String(decoding: text, as: UTF8.self))
      if case .string(let text) = value, name != "attachments" { field = .text(text) }
      if name == "was" { fields[name] = fields[name] ?? field }
      if names.contains(name), fields.updateValue(field, forKey: name) != nil { return nil }
    }
    if !hasEvidence { fields["gateway_evidence"] = nil }
    return fields
  }

  private static func depth(of value: JSON) -> Int {
    switch value {
    case .array(let values): 1 + (values.map { depth(of: $0) }.max() ?? 0)
    case .object(let members): 1 + (members.map { depth(of: $0.1) }.max() ?? 0)
    default: 0
    }
  }
}

extension Expected.Grammar {
  /// The one grammar of the platform.
  package static let platform: Expected.Grammar = {
    var grammar = Expected.Grammar(
      terms: Terms.ofPost, tags: { Entity.tags(in: $0).map { ($0.key, $0.shown) } },
      mentions: { Entity.mentions(in: $0).map(\.key) }, key: Entity.key)
    grammar.looks = Appearance.looks
    return grammar
  }()
}
