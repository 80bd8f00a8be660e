import JSON
import SchemaFormats
import Synchronization

/// Loads schemas and their references from a registry, and caches them. Any thread may use it.
package final class SchemaRegistry: Sendable {
  enum Schema: Sendable {
    case avro(AvroSchema)
    case protobuf(ProtobufSchema)
    /// The records are JSON text, so reading them needs no schema.
    case json
  }

  private struct Cache {
    var schemas: [SchemaID: Schema] = [:]
    /// The entry without an id applies to all schemas that are not loaded yet.
    var failures: [SchemaID?: (error: RegistryAccess.Failure, until: ContinuousClock.Instant)] = [:]
  }

  private static let cachedMax = 1000
  private static let referencesMax = 500
  /// How long a failure is cached. Otherwise each record would wait for a request of its own.
  private static let retryDelay = Duration.seconds(5)

  private let access: RegistryAccess
  private let cache = Mutex(Cache())

  package init(_ access: RegistryAccess) { self.access = access }

  /// Blocks the calling thread if the schema is not cached.
  func schema(_ id: SchemaID) throws(RegistryAccess.Failure) -> Schema {
    if let schema = cache.withLock({ $0.schemas[id] }) { return schema }
    let failures = cache.withLock { [$0.failures[id], $0.failures[nil]] }
    for case let failure? in failures where failure.until > .now { throw failure.error }
    do {
      let schema = try load(id)
      cache.withLock { cache in
        if cache.schemas.count >= Self.cachedMax { cache.schemas = [:] }
        cache.schemas[id] = schema
      }
      return schema
    } catch {
      cache.withLock { cache in
        if cache.failures.count >= Self.cachedMax { cache.failures = [:] }
        cache.failures[error.cause == .registry ? nil : id] = (error, .now + Self.retryDelay)
      }
      throw error
    }
  }

  private func load(_ id: SchemaID) throws(RegistryAccess.Failure) -> Schema {
    let entry = try access.get(id.path)
    let text = try Self.text(of: entry)
    let type = entry["schemaType"]?.string ?? "AVRO"
    if type == "JSON" { return .json }
    var (references, seen): ([(name: String, text: String)], Set<String>) = ([], [])
    try loadReferences(of: entry, into: &references, &seen)
    do throws(SchemaError) {
      switch type {
      case "AVRO": return .avro(try AvroSchema(text, references: references.map(\.text)))
      case "PROTOBUF": return .protobuf(try ProtobufSchema(text, imports: references))
      default: throw SchemaError("its type is \(type.prefix(50))")
      }
    } catch {
      throw .init(reason: "the schema cannot be used: \(error)", cause: .record)
    }
  }

  /// Appends each reference once, after those that it has itself.
  private func loadReferences(
    of entry: JSON, into references: inout [(name: String, text: String)], _ seen: inout Set<String>
  ) throws(RegistryAccess.Failure) {
    for reference in entry["references"]?.array ?? [] {
      guard let name = reference["name"]?.string, let subject = reference["subject"]?.string,
        let version = reference["version"]?.integer
      else { throw .init(reason: "a reference lacks its name, subject or version", cause: .request) }
      guard seen.insert(name).inserted else { continue }
      guard seen.count <= Self.referencesMax else {
        throw .init(reason: "the schema has more than \(Self.referencesMax) references", cause: .record)
      }
      // Records outlive the soft deletion of their schemas.
      let referenced = try access.get("subjects/\(Self.escaped(subject))/versions/\(version)?deleted=true")
      try loadReferences(of: referenced, into: &references, &seen)
      references.append((name, try Self.text(of: referenced)))
    }
  }

  private static func text(of entry: JSON) throws(RegistryAccess.Failure) -> String {
    guard let text = entry["schema"]?.string else {
      throw .init(reason: "the registry's response has no schema. Check the URL", cause: .request)
    }
    return text
  }

  /// Percent-encodes a segment of a path. Subjects of Protobuf imports usually contain slashes.
  private static func escaped(_ segment: String) -> String {
    segment.utf8.map { byte -> String in
      let character = Character(Unicode.Scalar(byte))
      let isPlain = byte < 0x80 && (character.isLetter || character.isNumber || "-._".contains(character))
      return isPlain ? String(character) : "%\(byte < 16 ? "0" : "")\(String(byte, radix: 16, uppercase: true))"
    }.joined()
  }
}
