import JSON
import Primitives

/// Records as JSON. Keys, values and headers are text if they are UTF-8, and otherwise base64 under another name. So
/// `produce` reads back exactly the bytes that `consume` printed.
package enum RecordJSON {
  /// `name` with a text, `name_base64`, or `name` with null.
  package static func member(_ name: String, _ bytes: (some Collection<UInt8>)?) -> (String, JSON) {
    guard let bytes else { return (name, .null) }
    if let text = String(validating: bytes, as: UTF8.self) { return (name, .string(text)) }
    return ("\(name)_base64", .string(Base64.text(bytes)))
  }

  /// What `consume` prints.
  package static func text(_ record: RecordFields) -> String { JSON.object(members(of: record)).text() }

  package static func members(of record: RecordFields) -> [(String, JSON)] {
    var members: [(String, JSON)] = [
      ("topic", .string(record.topic)), ("partition", .integer(Int(record.partition ?? -1))),
      ("offset", .integer(Int(record.offset))), ("timestamp", .integer(Int(record.timestamp ?? -1))),
      member("key", record.key), member("value", record.value),
    ]
    if let count = record.deliveryCount { members.append(("delivery_count", .integer(count))) }
    if !record.headers.isEmpty {
      // A list, because a name can appear twice, and the order matters.
      members.append(
        ("headers", .array(record.headers.map { .object([member("key", $0.name), member("value", $0.value)]) })))
    }
    return members
  }

  /// What `produce` reads: the same format, in which only the value is required. Headers may also be an object. A
  /// value that is neither text nor null is sent as JSON, exactly as it is written.
  package static func record(_ line: [UInt8], allowsMissingValue: Bool = false) throws -> RecordFields {
    let members: [(name: String, value: JSON, text: [UInt8])]
    do throws(JSONError) { members = try JSON.members(of: line) } catch {
      throw RecordInputError(
        reason:
          "\(error). A line is an object like {\"key\": \"ada\", \"value\": \"hello\"}")
    }
    var record = RecordFields()
    var hasValue = false
    var ignored: String?
    for (name, value, text) in members {
      switch name {
      case "key": record.key = bytes(value, text)
      case "value": (record.value, hasValue) = (bytes(value, text), true)
      case "key_base64": record.key = try base64(name, value)
      case "value_base64": (record.value, hasValue) = (try base64(name, value), true)
      case "headers": record.headers = try headers(value, text)
      case "partition": record.partition = try partition(value)
      case "timestamp":
        guard let time = value.integer else {
          throw RecordInputError(reason: "timestamp must be in milliseconds since 1970")
        }
        if time >= 0 { record.timestamp = Int64(time) }
      // `consume` prints these, too. Here the command decides the topic, and the broker the offset.
      case "topic": (record.topic, ignored) = (value.string ?? "", name)
      case "delivery_count": ignored = name
      case "offset": (record.offset, ignored) = (Int64(value.integer ?? -1), name)
      // These only say why the original bytes beside them were not decoded.
      case "key_error", "value_error": ignored = name
      case "key_schema", "value_schema":
        throw RecordInputError(
          reason: "this record was decoded, so it lacks its original bytes. To copy records, run `consume` without "
            + "--schema-registry")
      case "saved_topic": throw RecordInputError(reason: "this is a saved topic, which `topics restore` reads")
      case "transaction_of_producer", "commit_of_producer":
        throw RecordInputError(
          reason: "this belongs to a transaction that may not have been committed. See docs/guides/standby.md")
      default:
        let known = ["key", "value", "key_base64", "value_base64", "headers", "partition", "timestamp"]
        let hint =
          Suggestion.closest(to: name, among: known).map { ". Did you mean \($0)?" }
          ?? "; the names are \(known.joined(separator: ", "))"
        throw RecordInputError(reason: "unknown name “\(name)”\(hint)")
      }
    }
    if let ignored, record.topic.isEmpty || record.offset < 0 {
      throw RecordInputError(
        reason: "“\(ignored)” would not be stored. It is accepted only as `consume` prints it, with both topic and offset")
    }
    guard hasValue || allowsMissingValue else {
      throw RecordInputError(reason: "the object has no value. For a tombstone, give \"value\": null, or add --tombstone")
    }
    return record
  }

  private static func bytes(_ value: JSON, _ text: [UInt8]) -> [UInt8]? {
    switch value {
    case .null: nil
    case .string(let text): Array(text.utf8)
    default: text
    }
  }

  private static func base64(_ name: String, _ value: JSON) throws(RecordInputError) -> [UInt8]? {
    if value == .null { return nil }
    guard let bytes = value.string.flatMap({ Base64.bytes($0) }) else {
      throw RecordInputError(reason: "\(name) is not base64")
    }
    return bytes
  }

  private static func partition(_ value: JSON) throws(RecordInputError) -> Int32? {
    if value == .null { return nil }
    guard let number = value.integer.flatMap({ Int32(exactly: $0) }), number >= 0 else {
      throw RecordInputError(reason: "partition must be a number from 0")
    }
    return number
  }

  private static func headers(_ value: JSON, _ text: [UInt8]) throws -> [RecordFields.Header] {
    switch value {
    case .null: return []
    case .object: return try JSON.members(of: text).map { (Array($0.name.utf8), bytes($0.value, $0.text)) }
    case .array(let entries): return try zip(entries, elements(ofArray: text)).map { try header($0, $1) }
    default: throw RecordInputError(reason: "headers must be an object, or a list of objects with key and value")
    }
  }

  private static func header(_ entry: JSON, _ text: [UInt8]) throws -> RecordFields.Header {
    let coded = try base64("key_base64", entry["key_base64"] ?? .null)
    guard let name = entry["key"]?.string.map({ Array($0.utf8) }) ?? coded else {
      throw RecordInputError(reason: "each header needs a key")
    }
    if let value = try base64("value_base64", entry["value_base64"] ?? .null) { return (name, value) }
    let members = try JSON.members(of: text)
    if let member = members.first(where: { $0.name == "value" }) { return (name, bytes(member.value, member.text)) }
    if let unknown = members.first(where: { !["key", "key_base64", "value_base64"].contains($0.name) }) {
      throw RecordInputError(reason: "unknown name “\(unknown.name)” in a header; the names are key and value")
    }
    return (name, nil)
  }

  /// Splits a valid JSON array into the texts of its elements, because parsing rounds numbers.
  private static func elements(ofArray text: [UInt8]) -> [[UInt8]] {
    var (depth, isInString, isEscaped) = (0, false, false)
    return text.dropFirst().dropLast().split { byte in
      switch Unicode.Scalar(byte) {
      case _ where isEscaped: isEscaped = false
      case "\\": isEscaped = true
      case "\"": isInString.toggle()
      case _ where isInString: break
      case "{", "[": depth += 1
      case "}", "]": depth -= 1
      case ",": return depth == 0
      default: break
      }
      return false
    }.map { Array($0) }
  }
}
