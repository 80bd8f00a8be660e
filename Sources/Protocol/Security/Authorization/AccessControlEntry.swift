/// Selects resources of one type: one name, all names (`*`), or all names with the same prefix.
public struct ResourcePattern: Hashable, Sendable {
  public var type: ResourceType
  public var name: String
  public var patternType: PatternType

  public static let everyName = "*"
  public static let clusterName = "kafka-cluster"

  public init(_ type: ResourceType, _ name: String, _ patternType: PatternType = .literal) {
    self.type = type
    self.name = name
    self.patternType = patternType
  }
}

/// One rule: it allows or denies a principal on a host an operation on some resources. Kafka calls it an ACL binding.
public struct AccessControlEntry: Hashable, Sendable {
  public var pattern: ResourcePattern
  /// For example `User:ada`, or `User:*` for everybody.
  public var principal: String
  /// An address, or `*`.
  public var host: String
  public var operation: AclOperation
  public var permission: AclPermissionType

  public static let everyHost = "*"

  public init(
    _ pattern: ResourcePattern, principal: String, host: String = everyHost, operation: AclOperation,
    permission: AclPermissionType
  ) {
    self.pattern = pattern
    self.principal = principal
    self.host = host
    self.operation = operation
    self.permission = permission
  }
}

/// Selects entries for DescribeAcls and DeleteAcls. Nil and `any` match everything.
public struct AccessControlFilter: Hashable, Sendable {
  public var type: ResourceType
  public var name: String?
  public var patternType: PatternType
  public var principal: String?
  public var host: String?
  public var operation: AclOperation
  public var permission: AclPermissionType

  public init(
    type: ResourceType = .any, name: String? = nil, patternType: PatternType = .any, principal: String? = nil,
    host: String? = nil, operation: AclOperation = .any, permission: AclPermissionType = .any
  ) {
    self.type = type
    self.name = name
    self.patternType = patternType
    self.principal = principal
    self.host = host
    self.operation = operation
    self.permission = permission
  }

  /// The only pattern whose entries it can match. Nil if there may be others.
  public var pattern: ResourcePattern? {
    guard let name, type != .any, patternType == .literal || patternType == .prefixed else { return nil }
    return ResourcePattern(type, name, patternType)
  }

  public func matches(_ entry: AccessControlEntry) -> Bool {
    matches(entry.pattern) && (principal ?? entry.principal) == entry.principal && (host ?? entry.host) == entry.host
      && (operation == .any || operation == entry.operation) && (permission == .any || permission == entry.permission)
  }

  private func matches(_ pattern: ResourcePattern) -> Bool {
    guard type == .any || type == pattern.type else { return false }
    guard [.any, .match, pattern.patternType].contains(patternType) else { return false }
    guard let name else { return true }
    guard patternType == .match else { return name == pattern.name }
    return pattern.patternType == .prefixed
      ? name.utf8.starts(with: pattern.name.utf8)
      : name == pattern.name || pattern.name == ResourcePattern.everyName
  }
}
