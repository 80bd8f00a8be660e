import Metadata
import Primitives
import Settings
import Wire

/// What one request has changed so far.
struct ChangedResources {
  var seen: Set<ConfigResource> = []
  /// The size of the existing lists that it has extended or shortened. Bytes.
  var listBytes = 0
  /// How many settings its resources had before.
  var existing = 0
}

extension ActiveController {
  /// Handles a part of an IncrementalAlterConfigs.
  mutating func incrementalAlterConfigs(
    _ request: IncrementalAlterConfigsRequest, _ changed: inout ChangedResources,
    _ response: inout IncrementalAlterConfigsResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    var records: [MetadataRecord] = []
    for resource in request.resources {
      let key = ConfigResource(type: resource.resourceType, name: resource.resourceName)
      do throws(Refusal) {
        try check(key, &changed.seen)
        let change = SettingChange(resource: key)
        let before = image.configs[key] ?? [:]
        var changes: [String: String?] = [:]
        for config in resource.configs {
          // A small request can extend a long list of each topic.
          if config.configOperation > 1 { changed.listBytes += before[config.name]?.utf8.count ?? 0 }
          guard changed.listBytes <= Self.mostListBytes else { throw Self.tooLarge }
          let value = try change.resolve(
            config.name, config.configOperation, config.value, before: before[config.name])
          guard changes.updateValue(value, forKey: config.name) == nil else { throw Self.duplicateKeys }
        }
        records += try admitted(self.records(of: changes, change))
        // Saying the same again starts the balancer, too.
        if key == .clusterDefault, !request.validateOnly {
          for config in resource.configs { noteOrder(config.name, config.value, at: now) }
        }
        response.responses.append(.init(key.type, key.name))
      } catch {
        response.responses.append(.init(key.type, key.name, code: error.code.rawValue, message: error.message))
      }
    }
    if !request.validateOnly { appendConfigs(records, at: now, into: &effects) }
  }

  /// Handles a part of an AlterConfigs.
  mutating func alterConfigs(
    _ request: AlterConfigsRequest, _ changed: inout ChangedResources, _ response: inout AlterConfigsResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    var records: [MetadataRecord] = []
    for resource in request.resources {
      let key = ConfigResource(type: resource.resourceType, name: resource.resourceName)
      do throws(Refusal) {
        try check(key, &changed.seen)
        let change = SettingChange(resource: key)
        let before = image.configs[key] ?? [:]
        // A small request can remove any number of settings. This many are more than it can name and remove together.
        changed.existing += before.count
        guard changed.existing <= 2 * configuration.maxRecordsPerBatch else { throw Self.tooLarge }
        // Settings that the request does not name are removed, except the standings of nodes.
        var changes = before.filter { NodeSettings.node(named: $0.key) == nil }.mapValues { _ in String?.none }
        changes = changes.filter { $0.key != MirrorMark.setting.name && MirrorDefinition.field($0.key) == nil }
        changes = changes.filter { UserSettings.setting($0.key) == nil }
        for setting in Setting.memoryOfBucket { changes.removeValue(forKey: setting.name) }
        changes = changes.filter { !$0.key.hasPrefix("streamsocial.copied.to.") }
        var named: Set<String> = []
        for config in resource.configs {
          guard named.insert(config.name).inserted else { throw Self.duplicateKeys }
          changes.updateValue(try change.resolve(config.name, 0, config.value, before: nil), forKey: config.name)
        }
        // Tools send back what they have read, and that is no order.
        changes = changes.filter { NodeSettings.setting($0.key) == nil || $0.value != before[$0.key] }
        records += try admitted(self.records(of: changes, change))
        response.responses.append(.init(key.type, key.name))
      } catch {
        response.responses.append(.init(key.type, key.name, code: error.code.rawValue, message: error.message))
      }
    }
    if !request.validateOnly { appendConfigs(records, at: now, into: &effects) }
  }

  /// Appends config records and, in the same batch, the changes of ELRs that result from them.
  ///
  /// If there are too many for one batch, the settings come last. A controller that dies in between must not leave new
  /// settings with members that they make ineligible.
  private mutating func appendConfigs(
    _ records: [MetadataRecord], at now: Instant, into effects: inout [ControllerEffect]
  ) {
    let records = appendMirrorChanges(among: records, at: now, into: &effects)
    var affected: Set<String> = []
    var all = false
    for case .config(let config) in records where config.name == Setting.minInsyncReplicas.name {
      if config.resourceType == 2 { affected.insert(config.resourceName) } else { all = true }
    }
    guard all || !affected.isEmpty else { return append(records, at: now, into: &effects) }
    var preview = self
    var discarded: [ControllerEffect] = []
    preview.append(records, at: now, into: &discarded)
    let topics =
      all ? image.sortedTopics { !$0.elr.isEmpty } : affected.sorted().compactMap { image.topic(named: $0) }
    append(preview.elrRecords(of: topics) + records, at: now, into: &effects)
  }

  // MARK: checks

  /// The most bytes of existing lists that a request may extend or shorten. This takes some milliseconds.
  private static let mostListBytes = 512 << 10

  private static var duplicateKeys: Refusal {
    Refusal(code: .invalidRequest, message: "Error due to duplicate config keys")
  }

  /// Returns the records if the request may write that many.
  private mutating func admitted(_ records: [MetadataRecord]) throws(Refusal) -> [MetadataRecord] {
    if let refusal = refusal(of: records) { throw refusal }
    return records
  }

  /// The records for a resource's changes (nil removes a setting). Unchanged settings need none.
  private func records(of changes: [String: String?], _ change: SettingChange) throws(Refusal) -> [MetadataRecord] {
    var sorted = changes.sorted { $0.key < $1.key }
    for (name, value) in sorted { try change.check(name, value) }
    if change.resource == .clusterDefault {
      try checkOrders(sorted)
      sorted = withoutStewardsFields(sorted.map(Self.stored))
    }
    try checkMirrors(sorted, of: change.resource)
    let before = image.configs[change.resource] ?? [:]
    var after = before
    for (name, value) in sorted { after[name] = value }
    if change.resource == .clusterDefault { try checkLineage(before: before, after: after) }
    if let conflict = conflict(in: after, of: change.resource),
      conflict != self.conflict(in: before, of: change.resource)
    {
      throw Refusal(code: .invalidConfig, message: conflict)
    }
    return sorted.filter { before[$0.key] != $0.value }.map { MetadataImage.config(change.resource, $0.key, $0.value) }
  }

  /// Why these settings cannot be combined, although each value is valid. Nil if they can.
  func conflict(in settings: [String: String], of resource: ConfigResource) -> String? {
    if resource.type == 4 {
      let defaults = resource == .clusterDefault ? [:] : image.configs[.clusterDefault] ?? [:]
      if let conflict = BrokerSettings.conflict(defaults.merging(settings) { $1 }) { return conflict }
    }
    if resource == .clusterDefault { return conflict(ofTopic: [:], defaults: settings) }
    if resource.type == 32 { return configuration.groupLimits.conflict(in: settings) ?? letterConflict(in: settings) }
    guard resource.type == 2 else { return nil }
    if resource.name == InternalTopics.shareStates, let conflict = shareStateConflict(in: settings) { return conflict }
    if resource.name == TopicName.consumerOffsets {
      let policy = SettingValue.items(settings[TopicSettings.cleanupPolicy.name] ?? "")
      if !policy.contains("compact") || policy.contains("delete") {
        return "\(resource.name) needs cleanup.policy=compact. Otherwise it would lose committed offsets."
      }
    }
    return conflict(ofTopic: settings) ?? tierConflict(in: settings, of: resource.name)
  }

  private func letterConflict(in settings: [String: String]) -> String? {
    let setting = GroupSettings.deadLetterTopic
    guard let topic = settings[setting.name].flatMap(setting.usable)?.text, !topic.isEmpty else { return nil }
    let prefix = image.configs[.clusterDefault]?[Setting.deadLetterTopicNamePrefix.name]
    return TopicName.problem(topic)
      ?? GroupSettings.problem(withDeadLetterTopic: topic, prefix: prefix ?? configuration.deadLetterPrefix)
  }

  /// The topic's records are differences, so none may go before its coordinator deletes it.
  private func shareStateConflict(in settings: [String: String]) -> String? {
    let tiers = TopicSettings.remoteStorageEnable
    if settings[tiers.name].flatMap(tiers.usable)?.flag == true {
      return "\(InternalTopics.shareStates) needs \(tiers)=false, because its coordinators read only their disks."
    }
    let needed = InternalTopics.settingsOfShareStates
    guard let wrong = needed.first(where: { settings[$0.setting.name] != $0.value }) else { return nil }
    return "\(InternalTopics.shareStates) needs \(wrong.setting)=\(wrong.value). Otherwise finished records would return."
  }

  /// Checks the settings of a topic together with the defaults.
  func conflict(ofTopic own: [String: String], defaults: [String: String]? = nil) -> String? {
    let defaults = defaults ?? image.configs[.clusterDefault] ?? [:]
    return TopicSettings.conflict(hasBucket: configuration.hasBucket) { setting in
      own[setting.name].flatMap(setting.usable) ?? setting.inherited(from: defaults) ?? setting.standardValue
    }
  }

  private func check(_ resource: ConfigResource, _ seen: inout Set<ConfigResource>) throws(Refusal) {
    func refuse(_ code: ErrorCode, _ message: String) -> Refusal { Refusal(code: code, message: message) }
    guard seen.insert(resource).inserted else {
      throw refuse(.invalidRequest, "Each resource must appear at most once.")
    }
    switch resource.type {
    case 2:
      if resource.name.isEmpty { throw refuse(.invalidRequest, "Default topic resources are not allowed.") }
      if let problem = TopicName.problem(resource.name) { throw refuse(.invalidTopicException, problem) }
      if image.topicID(resource.name) == nil {
        throw refuse(.unknownTopicOrPartition, "The topic '\(resource.name)' does not exist.")
      }
    case 4:
      if resource.name.isEmpty { return }
      guard let id = Int32(resource.name), "\(id)" == resource.name else {
        throw refuse(.invalidRequest, "Node id must be an integer, but it is: \(resource.name.prefix(100))")
      }
      if image.broker(BrokerID(id)) == nil { throw refuse(.brokerIdNotRegistered, "No such broker: \(id)") }
    case 16: if resource.name.isEmpty { throw refuse(.invalidRequest, "Subscription name can't be empty") }
    case 32: if resource.name.isEmpty { throw refuse(.invalidRequest, "Default group resources are not allowed.") }
    default: throw refuse(.invalidRequest, "Unexpected resource type \(resource.type)")
    }
    // Kafka's records store the length of a string in 16 bits.
    if resource.name.utf8.count > Int(Int16.max) {
      throw refuse(.invalidRequest, "The resource's name has more than \(Int16.max) bytes")
    }
  }
}

extension IncrementalAlterConfigsRequest: ControllerRequest {
  public var itemCount: Int { resources.reduce(0) { $0 + 1 + $1.configs.count } }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> IncrementalAlterConfigsResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> IncrementalAlterConfigsResponse {
    var response = IncrementalAlterConfigsResponse()
    response.responses = resources.map { .init($0.resourceType, $0.resourceName, code: code, message: message) }
    return response
  }
}

extension AlterConfigsRequest: ControllerRequest {
  public var itemCount: Int { resources.reduce(0) { $0 + 1 + $1.configs.count } }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AlterConfigsResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> AlterConfigsResponse {
    var response = AlterConfigsResponse()
    response.responses = resources.map { .init($0.resourceType, $0.resourceName, code: code, message: message) }
    return response
  }
}

extension IncrementalAlterConfigsRequest: DivisibleRequest {
  var memory: ChangedResources { ChangedResources() }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    part.resources = resources.takeFirst(most) { 1 + $0.configs.count }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout ChangedResources,
    _ response: inout IncrementalAlterConfigsResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.incrementalAlterConfigs(self, &memory, &response, at: now, into: &effects)
  }
}

extension AlterConfigsRequest: DivisibleRequest {
  var memory: ChangedResources { ChangedResources() }

  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    // Existing settings that a resource does not name are removed.
    part.resources = resources.takeFirst(most) {
      let before = controller.image.configs[ConfigResource(type: $0.resourceType, name: $0.resourceName)]
      return 1 + $0.configs.count + (before?.count ?? 0)
    }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout ChangedResources,
    _ response: inout AlterConfigsResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.alterConfigs(self, &memory, &response, at: now, into: &effects)
  }
}
