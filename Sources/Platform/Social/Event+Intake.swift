/// What the gateway requires of a new event beyond `Event(json:)`, which must go on reading all that the log has.
///
/// A field that nothing reads may be meant to restrict the audience, so it is refused instead of ignored.
extension Event {
  /// The object for the app's own consumers. It is no `EventField`, because the platform never reads it.
  private static let metaName = "meta"

  /// Throws if the value from which a client's event was parsed has a field that would have no effect.
  package func requireEffectiveFields(in value: UnsafeBufferPointer<UInt8>) throws(EventError) {
    let accepted = Self.acceptedFields[type] ?? []
    var scanner = JSONScanner(value)
    try scanner.members { scanner, key, isEscaped, _, place throws(EventError) in
      let json = UnsafeBufferPointer(rebasing: value[place])
      if let field = EventMembers.field(key, isEscaped: isEscaped, scanner), accepted.contains(field) {
        guard let problem = problem(with: field, json: json) else { return }
        throw .invalid(field: field.rawValue, problem: problem)
      }
      let name = scanner.text(key, isEscaped: isEscaped)
      guard name.utf8.elementsEqual(Self.metaName.utf8) else { throw unknown(name) }
      guard json.first == UInt8(ascii: "{") || json.elementsEqual("null".utf8) else {
        throw .invalid(field: Self.metaName, problem: "must be a JSON object")
      }
    }
  }

  /// The record of a client's `lock`, which the log spells differently (`LockRecord`).
  package func lockRecord(keepingMetaOf value: UnsafeBufferPointer<UInt8>) -> [UInt8] {
    var meta: [UInt8] = []
    var scanner = JSONScanner(value)
    try? scanner.members { scanner, key, isEscaped, _, place in
      guard scanner.text(key, isEscaped: isEscaped) == Self.metaName else { return }
      meta = Array(",\"\(Self.metaName)\":".utf8) + value[place]
    }
    return Array(json.dropLast()) + meta + [UInt8(ascii: "}")]
  }

  /// What is wrong with an optional field, whose value consumers would ignore.
  private func problem(with field: EventField, json: UnsafeBufferPointer<UInt8>) -> String? {
    func isOneOf(_ literals: String...) -> Bool { literals.contains { json.elementsEqual($0.utf8) } }
    switch field {
    case .imported where !isImported && !isOneOf("null", "false"):
      return "must be true or false"
    case .appID where appID == nil && !isOneOf("null"):
      return "must be a string or a whole number, and needs “imported”: true"
    case .keepFollowers where !keepsFollowers && !isOneOf("null", "false"):
      return "must be true or false, and an imported lock cannot have it"
    case .statement where ruling?.statement == nil && !isOneOf("null", #""""#):
      return "must be a text of at most \(Ruling.maximumReasonBytes) bytes"
    case .until where type == .suspend && ruling?.until == nil && !isOneOf("null"):
      return "must be a future time in Unix milliseconds"
    case .erase where ruling?.erases != true && !isOneOf("null", "false"):
      return "must be true or false"
    case .reporterID where ruling?.kind != .dismissReporter && !isOneOf("null"):
      return "give only one of post_id, target_id and reporter_id"
    default: return nil
    }
  }

  private func unknown(_ name: String) -> EventError {
    let known = (Self.acceptedFields[type] ?? []).map(\.rawValue).joined(separator: ", ")
    return .invalid(
      field: name,
      problem: "“\(name)” is not a field of “\(type.rawValue)”, which has \(known). "
        + "Put fields for your own consumers into the object “\(Self.metaName)”, which only servers get")
  }

  private static let acceptedFields = Dictionary(
    uniqueKeysWithValues: EventType.allCases.map { ($0, $0.acceptedFields) })
}

extension EventType {
  /// The type of a value that may be invalid otherwise.
  package init?(of value: UnsafeBufferPointer<UInt8>) {
    guard let type = try? EventMembers(value).type() else { return nil }
    self = type
  }

  /// The fields that a client may send, besides `meta`.
  package var acceptedFields: [EventField] {
    let common: [EventField] = topic == .userActions ? [.imported] : []
    return [.id, .type] + traits.shape.fields + fieldsHiddenFromUsers + common
  }

  /// The fields that streams leave out for users.
  private var fieldsHiddenFromUsers: [EventField] {
    switch self {
    case .post, .comment: [.appID]
    case .lock: [.keepFollowers]
    case .report: [.userID, .postID, .targetID, .reason]
    case .dismiss: [.userID, .postID, .targetID, .reporterID, .reason]
    case .takeDown: [.userID, .reason, .statement, .erase]
    case .suspend: [.userID, .reason, .statement, .until]
    case .restore, .unsuspend: [.userID, .reason, .statement]
    default: []
    }
  }
}
