import Wire

extension MetadataRecord {
  /// An upper bound for the stored size in bytes. Does not encode records of which there may be thousands.
  package var sizeLimit: Int {
    switch self {
    case .partition(let r): 128 + 44 * r.replicas.count
    case .partitionChange(let r):
      128 + 16 * (r.directories?.count ?? 0) + 4
        * ((r.isr?.count ?? 0) + (r.replicas?.count ?? 0) + (r.removingReplicas?.count ?? 0)
          + (r.addingReplicas?.count ?? 0) + (r.eligibleLeaderReplicas?.count ?? 0) + (r.lastKnownElr?.count ?? 0))
    case .config(let r): 64 + r.resourceName.utf8.count + r.name.utf8.count + (r.value?.utf8.count ?? 0)
    case .topic(let r): 64 + r.name.utf8.count
    case .clientQuota(let r):
      r.entity.reduce(32 + r.key.utf8.count) { $0 + 16 + $1.entityType.utf8.count + ($1.entityName?.utf8.count ?? 0) }
    case .accessControlEntry(let r): 64 + r.resourceName.utf8.count + r.principal.utf8.count + r.host.utf8.count
    case .removeTopic, .removeAccessControlEntry, .producerIds, .noOp: 64
    default: encoded().count
    }
  }
}
