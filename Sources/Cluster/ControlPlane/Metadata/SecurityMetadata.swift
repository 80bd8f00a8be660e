import Primitives
import Security
import Wire

/// Access control entries, SCRAM credentials and quotas, from the metadata.
public struct SecurityMetadata: Equatable, Sendable {
  public private(set) var acls = AccessControlList()
  public private(set) var credentials: [ScramMechanism: [String: ScramCredential]] = [:]
  public private(set) var quotas = ClientQuotas()
  /// Increases with every change. Decisions that were cached for another generation are void.
  public private(set) var generation = 0
  /// The estimated size of the content in bytes.
  package private(set) var size = 0

  public static func == (a: SecurityMetadata, b: SecurityMetadata) -> Bool {
    a.acls == b.acls && a.credentials == b.credentials && a.quotas == b.quotas
  }

  mutating func apply(_ record: MetadataRecord) throws(MetadataError) {
    generation += 1
    switch record {
    case .accessControlEntry(let r):
      let entry = AccessControlEntry(r)
      size += Self.size(entry) - (acls.entries[r.id].map(Self.size) ?? 0)
      acls.add(entry, id: r.id)
    case .removeAccessControlEntry(let r):
      guard let entry = acls.entries[r.id] else { throw .unknownSecurityEntry("access control entry \(r.id)") }
      size -= Self.size(entry)
      acls.remove(r.id)
    case .userScramCredential(let r):
      guard let mechanism = ScramMechanism(rawValue: r.mechanism) else {
        throw .unsupportedRecord("SCRAM mechanism \(r.mechanism)")
      }
      let credential = ScramCredential(
        salt: r.salt, iterations: Int(r.iterations), storedKey: r.storedKey, serverKey: r.serverKey)
      if credentials[mechanism, default: [:]].updateValue(credential, forKey: r.name) == nil {
        size += Self.size(ofUser: r.name)
      }
    case .removeUserScramCredential(let r):
      guard let mechanism = ScramMechanism(rawValue: r.mechanism),
        credentials[mechanism]?.removeValue(forKey: r.name) != nil
      else { throw .unknownSecurityEntry("SCRAM credential of \(r.name)") }
      size -= Self.size(ofUser: r.name)
    case .clientQuota(let r):
      guard let entity = ClientQuotaEntity(r.entity.map { ($0.entityType, $0.entityName) }) else {
        throw .unsupportedRecord("quota for \(r.entity.map(\.entityType))")
      }
      if (quotas.values[entity]?[r.key] == nil) != r.remove {
        let names = r.entity.reduce(r.key.utf8.count) { $0 + ($1.entityName?.utf8.count ?? 0) }
        size += (r.remove ? -1 : 1) * (128 + names)
      }
      quotas.set(r.key, of: entity, to: r.remove ? nil : r.value)
    default: throw .unsupportedRecord("\(record)")
    }
  }

  /// Replaces `old`. The new generation is higher than any that `old` had.
  fileprivate mutating func replace(_ old: SecurityMetadata) { generation = max(generation, old.generation) + 1 }

  private static func size(_ entry: AccessControlEntry) -> Int {
    128 + entry.pattern.name.utf8.count + entry.principal.utf8.count + entry.host.utf8.count
  }

  private static func size(ofUser name: String) -> Int { 256 + name.utf8.count }

  /// The records that rebuild the content. Equal content gives equal records in the same order.
  func records() -> [MetadataRecord] {
    let entries = acls.entries.sorted { $0.key < $1.key }.map { id, entry in
      MetadataRecord.accessControlEntry(AccessControlEntryRecord(entry, id: id))
    }
    let users = credentials.sorted { $0.key.rawValue < $1.key.rawValue }.flatMap { mechanism, users in
      users.sorted { $0.key < $1.key }.map { name, credential in
        MetadataRecord.userScramCredential(UserScramCredentialRecord(credential, of: name, mechanism))
      }
    }
    let limits = quotas.sorted().flatMap { entity, values in
      values.sorted { $0.key < $1.key }.map { key, value in
        MetadataRecord.clientQuota(ClientQuotaRecord(entity, key, value))
      }
    }
    return entries + users + limits
  }
}

extension MetadataImage {
  /// This image with a new security generation, so that decisions cached for the `old` image are void.
  public func replacing(_ old: MetadataImage) -> MetadataImage {
    var image = self
    image.security.replace(old.security)
    return image
  }
}

// MARK: - as records

extension AccessControlEntry {
  package init(_ r: AccessControlEntryRecord) {
    self.init(
      ResourcePattern(ResourceType(code: r.resourceType), r.resourceName, PatternType(code: r.patternType)),
      principal: r.principal, host: r.host, operation: AclOperation(code: r.operation),
      permission: AclPermissionType(code: r.permissionType))
  }
}

extension AccessControlEntryRecord {
  package init(_ entry: AccessControlEntry, id: UUID128) {
    self.init()
    self.id = id
    resourceType = entry.pattern.type.rawValue
    resourceName = entry.pattern.name
    patternType = entry.pattern.patternType.rawValue
    principal = entry.principal
    host = entry.host
    operation = entry.operation.rawValue
    permissionType = entry.permission.rawValue
  }
}

extension UserScramCredentialRecord {
  package init(_ credential: ScramCredential, of user: String, _ mechanism: ScramMechanism) {
    self.init()
    name = user
    self.mechanism = mechanism.rawValue
    salt = credential.salt
    storedKey = credential.storedKey
    serverKey = credential.serverKey
    iterations = Int32(clamping: credential.iterations)
  }
}

extension ClientQuotaRecord {
  /// `value`: nil removes the quota.
  package init(_ entity: ClientQuotaEntity, _ key: String, _ value: Double?) {
    self.init()
    self.entity = entity.parts.map { type, name in
      var part = EntityData()
      part.entityType = type
      part.entityName = name
      return part
    }
    self.key = key
    self.value = value ?? 0
    remove = value == nil
  }
}

extension ClientQuotaEntity {
  /// `parts`: Kafka's entity types, each with a name, or nil for the default. Fails if a type is unknown or named
  /// twice.
  public init?(_ parts: [(type: String, name: String?)]) {
    self.init()
    for (type, name) in parts {
      let value = name.map { Name.named($0) } ?? .standard
      switch type {
      case "user" where user == nil: user = value
      case "client-id" where clientID == nil: clientID = value
      case "ip" where ip == nil: ip = value
      default: return nil
      }
    }
  }

  public var parts: [(type: String, name: String?)] {
    [("user", user), ("client-id", clientID), ("ip", ip)].compactMap { type, name in
      switch name {
      case nil: nil
      case .standard: (type, nil)
      case .named(let text): (type, text)
      }
    }
  }
}

extension ClientQuotas {
  /// Sorted by entity. Equal content gives the same order.
  public func sorted(
    where isWanted: (ClientQuotaEntity) -> Bool = { _ in true }
  ) -> [(key: ClientQuotaEntity, value: [String: Double])] {
    func order(_ entity: ClientQuotaEntity) -> [String] { entity.parts.flatMap { [$0.type, $0.name ?? ""] } }
    let ordered = values.filter { isWanted($0.key) }.map { (order: order($0.key), quota: $0) }
    return ordered.sorted { $0.order.lexicographicallyPrecedes($1.order) }.map(\.quota)
  }
}
