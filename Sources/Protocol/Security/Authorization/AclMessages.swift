import Wire

// Converts entries and filters from and to Kafka's messages.

extension AccessControlEntry {
  public init(_ creation: CreateAclsRequest.AclCreation) {
    self.init(
      ResourcePattern(
        ResourceType(code: creation.resourceType), creation.resourceName,
        PatternType(code: creation.resourcePatternType)),
      principal: creation.principal, host: creation.host, operation: AclOperation(code: creation.operation),
      permission: AclPermissionType(code: creation.permissionType))
  }

  public init(_ deleted: DeleteAclsResponse.DeleteAclsMatchingAcl) {
    self.init(
      ResourcePattern(
        ResourceType(code: deleted.resourceType), deleted.resourceName, PatternType(code: deleted.patternType)),
      principal: deleted.principal, host: deleted.host, operation: AclOperation(code: deleted.operation),
      permission: AclPermissionType(code: deleted.permissionType))
  }

  /// The entries of a response, in its order.
  public static func entries(in response: DescribeAclsResponse) -> [AccessControlEntry] {
    response.resources.flatMap { resource in
      let pattern = ResourcePattern(
        ResourceType(code: resource.resourceType), resource.resourceName, PatternType(code: resource.patternType))
      return resource.acls.map { acl in
        AccessControlEntry(
          pattern, principal: acl.principal, host: acl.host, operation: AclOperation(code: acl.operation),
          permission: AclPermissionType(code: acl.permissionType))
      }
    }
  }
}

extension CreateAclsRequest.AclCreation {
  public init(_ entry: AccessControlEntry) {
    self.init()
    resourceType = entry.pattern.type.rawValue
    resourceName = entry.pattern.name
    resourcePatternType = entry.pattern.patternType.rawValue
    principal = entry.principal
    host = entry.host
    operation = entry.operation.rawValue
    permissionType = entry.permission.rawValue
  }
}

extension DeleteAclsResponse.DeleteAclsMatchingAcl {
  public init(_ entry: AccessControlEntry) {
    self.init()
    errorMessage = nil
    resourceType = entry.pattern.type.rawValue
    resourceName = entry.pattern.name
    patternType = entry.pattern.patternType.rawValue
    principal = entry.principal
    host = entry.host
    operation = entry.operation.rawValue
    permissionType = entry.permission.rawValue
  }
}

extension AccessControlFilter {
  public init(_ filter: DeleteAclsRequest.DeleteAclsFilter) {
    self.init(
      type: ResourceType(code: filter.resourceTypeFilter), name: filter.resourceNameFilter,
      patternType: PatternType(code: filter.patternTypeFilter), principal: filter.principalFilter,
      host: filter.hostFilter, operation: AclOperation(code: filter.operation),
      permission: AclPermissionType(code: filter.permissionType))
  }

  public init(_ request: DescribeAclsRequest) {
    self.init(
      type: ResourceType(code: request.resourceTypeFilter), name: request.resourceNameFilter,
      patternType: PatternType(code: request.patternTypeFilter), principal: request.principalFilter,
      host: request.hostFilter, operation: AclOperation(code: request.operation),
      permission: AclPermissionType(code: request.permissionType))
  }

  /// Matches only this entry.
  public init(_ entry: AccessControlEntry) {
    self.init(
      type: entry.pattern.type, name: entry.pattern.name, patternType: entry.pattern.patternType,
      principal: entry.principal, host: entry.host, operation: entry.operation, permission: entry.permission)
  }

  /// The error if the filter has an unknown value. Nil if it is valid.
  public var problem: String? {
    if type == .unknown || patternType == .unknown { return "Unknown patternFilter." }
    return operation == .unknown || permission == .unknown ? "Unknown entryFilter." : nil
  }
}

extension DeleteAclsRequest.DeleteAclsFilter {
  public init(_ filter: AccessControlFilter) {
    self.init()
    resourceTypeFilter = filter.type.rawValue
    resourceNameFilter = filter.name
    patternTypeFilter = filter.patternType.rawValue
    principalFilter = filter.principal
    hostFilter = filter.host
    operation = filter.operation.rawValue
    permissionType = filter.permission.rawValue
  }
}

extension DescribeAclsRequest {
  public init(_ filter: AccessControlFilter) {
    self.init()
    resourceTypeFilter = filter.type.rawValue
    resourceNameFilter = filter.name
    patternTypeFilter = filter.patternType.rawValue
    principalFilter = filter.principal
    hostFilter = filter.host
    operation = filter.operation.rawValue
    permissionType = filter.permission.rawValue
  }
}
