import Controller
import Primitives
import Security
import Wire

// Requests about settings require a right on the resource that has the settings.

extension Access {
  fileprivate func allows(_ operation: AclOperation, settingsOf type: Int8, _ name: String) -> Bool {
    switch type {
    case 2: allows(operation, topic: name)
    case 32: allows(operation, group: name)
    default: allowsOnCluster(operation)
    }
  }
}

/// The error for a resource whose settings the client may not read or change.
private func denial<Row: SettingsResult>(settingsOf type: Int8, _ name: String) -> Row {
  let code: ErrorCode =
    switch type {
    case 2: .topicAuthorizationFailed
    case 32: .groupAuthorizationFailed
    default: .clusterAuthorizationFailed
    }
  return Row(type, name, code: code.rawValue, message: code.name)
}

extension DescribeConfigsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DescribeConfigsResponse> {
    let denied = resources.withdraw { access.allows(.describeConfigs, settingsOf: $0.resourceType, $0.resourceName) }
    return .without(denied) { response, denied in
      response.results += denied.map { denial(settingsOf: $0.resourceType, $0.resourceName) }
    }
  }
}

extension IncrementalAlterConfigsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<IncrementalAlterConfigsResponse> {
    let denied = resources.withdraw { access.allows(.alterConfigs, settingsOf: $0.resourceType, $0.resourceName) }
    return .without(denied) { response, denied in
      response.responses += denied.map { denial(settingsOf: $0.resourceType, $0.resourceName) }
    }
  }
}

extension AlterConfigsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<AlterConfigsResponse> {
    let denied = resources.withdraw { access.allows(.alterConfigs, settingsOf: $0.resourceType, $0.resourceName) }
    return .without(denied) { response, denied in
      response.responses += denied.map { denial(settingsOf: $0.resourceType, $0.resourceName) }
    }
  }
}
