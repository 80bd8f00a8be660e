/// The type of resource that an access control entry is for. Raw values are Kafka's, in requests and in the metadata
/// log. An unknown value becomes `unknown`.
public enum ResourceType: Int8, Sendable, CaseIterable {
  case unknown = 0
  /// Only in filters.
  case any = 1
  case topic = 2
  case group = 3
  /// There is only one cluster resource. Its name is `kafka-cluster`.
  case cluster = 4
  case transactionalID = 5
  case delegationToken = 6
  case user = 7
}

/// How the name of a pattern selects resources.
public enum PatternType: Int8, Sendable, CaseIterable {
  case unknown = 0
  /// Only in filters: matches every pattern type.
  case any = 1
  /// Only in filters: matches every pattern that covers the name.
  case match = 2
  /// The resource with exactly this name. `*` covers all names.
  case literal = 3
  /// All resources whose names have this prefix.
  case prefixed = 4
}

/// What a principal wants to do with a resource.
public enum AclOperation: Int8, Sendable, CaseIterable {
  case unknown = 0
  /// Only in filters.
  case any = 1
  case all = 2
  case read = 3
  case write = 4
  case create = 5
  case delete = 6
  case alter = 7
  case describe = 8
  case clusterAction = 9
  case describeConfigs = 10
  case alterConfigs = 11
  case idempotentWrite = 12
  case createTokens = 13
  case describeTokens = 14
  case twoPhaseCommit = 15
}

public enum AclPermissionType: Int8, Sendable, CaseIterable {
  case unknown = 0
  /// Only in filters.
  case any = 1
  case deny = 2
  case allow = 3
}

extension ResourceType { public init(code: Int8) { self = Self(rawValue: code) ?? .unknown } }
extension PatternType { public init(code: Int8) { self = Self(rawValue: code) ?? .unknown } }
extension AclOperation { public init(code: Int8) { self = Self(rawValue: code) ?? .unknown } }
extension AclPermissionType { public init(code: Int8) { self = Self(rawValue: code) ?? .unknown } }
