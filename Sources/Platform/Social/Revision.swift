import JSON

/// The newest values of the fields that a user can replace: a post's text and attachments, or the parts of a profile.
public struct Revision: Sendable, Equatable {
  private struct Version: Sendable, Equatable {
    var stamp: Int64
    var json: [UInt8]
  }

  private var versions: [EventField: Version] = [:]

  public init() {}

  /// The post or profile whose content an event has. Nil if it has none.
  public static func subject(of event: Event) -> Bond.Target? {
    if event.type == .profile { return .user(event.user) }
    return event.writing.map { Bond.Target.post($0.post) }
  }

  /// The stamp of a post's newest edit.
  public var edited: Int64? { versions[.text]?.stamp }

  /// With equal stamps, the later call wins.
  public mutating func set(_ field: EventField, json: [UInt8], stamp: Int64) {
    if stamp >= versions[field]?.stamp ?? .min { versions[field] = Version(stamp: stamp, json: json) }
  }

  /// An empty part of a profile is a removed one.
  public mutating func set(_ field: EventField, text: String, stamp: Int64) {
    let json = text.isEmpty && field != .text ? "null" : JSON.string(text).text()
    set(field, json: Array(json.utf8), stamp: stamp)
  }

  public mutating func add(_ event: Event, stamp: Int64) {
    if case .edit(_, let text) = event.action {
      set(.text, text: text, stamp: stamp)
      if let attachments = event.attachments { set(.attachments, json: attachments, stamp: stamp) }
    }
    if case .profile(let parts) = event.action {
      for (part, text) in parts { set(part.field, text: text, stamp: stamp) }
    }
  }

  public mutating func merge(later: Revision) {
    for (field, version) in later.versions { set(field, json: version.json, stamp: version.stamp) }
  }

  /// A valid event's JSON with only the fields of its type, and with their newest values.
  public func applied(to value: UnsafeBufferPointer<UInt8>, type: EventType, stamp: Int64) -> [UInt8] {
    let members = try? EventMembers(value)
    let isFirstVersion = type == .post || type == .comment
    var body = JSONWriter(reserving: value.count)
    body.open("{")
    for field in [EventField.id, .type] + type.traits.shape.fields {
      var json = members?.json(field)
      if let version = versions[field], isFirstVersion || json != nil && version.stamp >= stamp { json = version.json }
      guard let json else { continue }
      body.name(escaping: field.rawValue)
      body.splice(json)
    }
    body.close("}")
    return body.bytes
  }
}
