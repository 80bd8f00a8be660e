/// Decides what each principal may do, with the same rules as Kafka's StandardAuthorizer.
///
/// Super users may do everything. For others, the entries that match the resource, the principal, the host and the
/// operation decide. One entry that denies wins over all entries that allow. If no entry matches, the operation is
/// denied. But if the resource has no entries at all, `allow.everyone.if.no.acl.found` decides.
public struct Authorizer: Sendable {
  public var superUsers: Set<Principal>
  public var allowsEveryoneWithoutAcl: Bool

  public init(superUsers: Set<Principal> = [], allowsEveryoneWithoutAcl: Bool = false) {
    self.superUsers = superUsers
    self.allowsEveryoneWithoutAcl = allowsEveryoneWithoutAcl
  }

  public func isSuperUser(_ principal: Principal) -> Bool { principal.forms.contains(where: superUsers.contains) }

  public func isAllowed(
    _ operation: AclOperation, _ type: ResourceType, _ name: String, to principal: Principal, from host: String,
    by list: AccessControlList
  ) -> Bool {
    if isSuperUser(principal) { return true }
    let names = principal.forms.map(\.description)
    var isAllowed = false
    var isDenied = false
    var hasEntries = false
    func weigh(_ entries: AccessControlList.Entries?) {
      for entry in (entries ?? [:]).values where entry.isAbout(names, host) && entry.covers(operation) {
        if entry.permission == .allow { isAllowed = true } else { isDenied = true }
      }
    }
    list.forEachPattern(of: type, name) { rules in
      hasEntries = true
      for name in names { weigh(rules[name]) }
      weigh(rules[AccessControlEntry.everybody])
      return !isDenied
    }
    return !isDenied && (isAllowed || (!hasEntries && allowsEveryoneWithoutAcl))
  }

  /// Whether a principal may do something with at least one resource of a type. The resource need not exist (KIP-679).
  public func isAllowedSomewhere(
    _ operation: AclOperation, _ type: ResourceType, to principal: Principal, from host: String,
    by list: AccessControlList
  ) -> Bool {
    // The name does not matter: this checks super users, entries for all names, and whether resources without entries
    // are open to everyone.
    if isAllowed(operation, type, "hardcode", to: principal, from: host, by: list) { return true }
    let names = principal.forms.map(\.description)
    let entries = list.entries.values.filter {
      $0.pattern.type == type && $0.isAbout(names, host) && ($0.operation == operation || $0.operation == .all)
    }
    let denied = Set(entries.filter { $0.permission == .deny }.map(\.pattern))
    if denied.contains(ResourcePattern(type, ResourcePattern.everyName)) { return false }
    return entries.contains { entry in
      guard entry.permission == .allow else { return false }
      let pattern = entry.pattern
      if pattern == ResourcePattern(type, ResourcePattern.everyName) { return true }
      return !denied.contains(pattern)
        && !denied.contains { $0.patternType == .prefixed && pattern.name.utf8.starts(with: $0.name.utf8) }
    }
  }
}

extension AccessControlEntry {
  fileprivate static let everybody = "User:*"

  fileprivate func isAbout(_ names: [String], _ host: String) -> Bool {
    (names.contains(principal) || principal == Self.everybody)
      && (self.host == host || self.host == Self.everyHost)
  }

  /// Permission to read, write, delete or alter includes `describe`, and permission to alter settings includes reading
  /// them. This is not so for an entry that denies.
  fileprivate func covers(_ wanted: AclOperation) -> Bool {
    if operation == wanted || operation == .all { return true }
    guard permission == .allow else { return false }
    return switch wanted {
    case .describe: [.read, .write, .delete, .alter].contains(operation)
    case .describeConfigs: operation == .alterConfigs
    default: false
    }
  }
}
