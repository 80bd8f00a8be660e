import Controller
import Primitives
import Security
import Settings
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

  /// Brokers write dead letters with their own rights. So whoever directs a group's letters can copy the records of all
  /// topics that the group will ever read, into any topic that takes letters.
  fileprivate func allowsLetters(_ type: Int8, _ settings: [String]) -> Bool {
    let directing = [GroupSettings.deadLetterTopic.name, GroupSettings.deadLetterCopiesRecord.name]
    return type != 32 || !settings.contains(where: directing.contains) || allowsOnCluster(.alterConfigs)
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

private func denial<Row: SettingsResult>(lettersOf group: String) -> Row {
  Row(
    32, group, code: ErrorCode.clusterAuthorizationFailed.rawValue,
    message: "Dead-letter settings also need AlterConfigs on the cluster, because they make brokers copy records.")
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
    let directing = resources.withdraw { resource in
      access.allowsLetters(resource.resourceType, resource.configs.filter { $0.value != nil }.map(\.name))
    }
    guard !denied.isEmpty || !directing.isEmpty else { return .granted }
    return .partly { response in
      response.responses += denied.map { denial(settingsOf: $0.resourceType, $0.resourceName) }
      response.responses += directing.map { denial(lettersOf: $0.resourceName) }
    }
  }
}

extension AlterConfigsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<AlterConfigsResponse> {
    let denied = resources.withdraw { access.allows(.alterConfigs, settingsOf: $0.resourceType, $0.resourceName) }
    let directing = resources.withdraw { resource in
      access.allowsLetters(resource.resourceType, resource.configs.filter { $0.value != nil }.map(\.name))
    }
    guard !denied.isEmpty || !directing.isEmpty else { return .granted }
    return .partly { response in
      response.responses += denied.map { denial(settingsOf: $0.resourceType, $0.resourceName) }
      response.responses += directing.map { denial(lettersOf: $0.resourceName) }
    }
  }
}
