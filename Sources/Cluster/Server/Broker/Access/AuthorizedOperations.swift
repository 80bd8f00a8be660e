import Security

// Some responses say what the client may do with a resource (KIP-430): the bit at each allowed operation's code is set.
// Without an authorizer, everything is allowed.

private let topicOperations: [AclOperation] = [
  .read, .write, .create, .delete, .alter, .describe, .describeConfigs, .alterConfigs,
]
private let groupOperations: [AclOperation] = [.read, .delete, .describe, .describeConfigs, .alterConfigs]
private let clusterOperations: [AclOperation] = [
  .create, .alter, .describe, .clusterAction, .describeConfigs, .alterConfigs, .idempotentWrite,
]

extension RequestContext {
  func authorizedOperations(topic: String) -> Int32 { allowed(topicOperations, .topic, topic) }

  func authorizedOperations(group: String) -> Int32 { allowed(groupOperations, .group, group) }

  /// None if the client may not describe the cluster.
  func authorizedOperationsOnCluster() -> Int32 {
    if access?.allowsOnCluster(.describe) == false { return 0 }
    return allowed(clusterOperations, .cluster, ResourcePattern.clusterName)
  }

  private func allowed(_ operations: [AclOperation], _ type: ResourceType, _ name: String) -> Int32 {
    let access = access
    var bits: Int32 = 0
    for operation in operations where access?.allows(operation, type, name, quietly: true) != false {
      bits |= 1 << operation.rawValue
    }
    return bits
  }
}
