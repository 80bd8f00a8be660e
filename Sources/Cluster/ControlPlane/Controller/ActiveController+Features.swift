import Metadata
import Primitives
import Wire

extension ActiveController {
  /// The records that turn features on or off when `broker` replaces the registration of `id`. Nil unregisters it.
  ///
  /// A feature follows only a change in what all brokers support. So a level that an operator has lowered stays.
  func featureChanges(_ id: BrokerID, becoming broker: BrokerRegistration?) -> [MetadataRecord] {
    Feature.following.compactMap { feature in
      let will = broker?.has(feature) != false && image.brokers.values.allSatisfy { $0.id == id || $0.has(feature) }
      let level = will ? feature.levels.upperBound : 0
      guard will != image.isEverywhere(feature), level != image.level(of: feature) else { return nil }
      return .featureLevel(feature.name, level)
    }
  }

  /// The records that turn on what a controller has just learnt. If the brokers were upgraded before it, the controller
  /// of that time did not know the feature.
  func featureChanges(afterUpgradeOf node: ControllerNode) -> [MetadataRecord] {
    guard let old = image.controllers[node.id], !image.brokers.isEmpty else { return [] }
    return Feature.following
      .filter { !old.features.has($0) && node.features.has($0) && image.isEverywhere($0) && image.level(of: $0) == 0 }
      .map { .featureLevel($0.name, $0.levels.upperBound) }
  }

  /// Whether the broker is too old for what the cluster has used. It would leave transactions open for ever, or give a
  /// share group's id to another group.
  func lacksUsedFeature(_ broker: BrokerRegistration) -> Bool {
    let uses: [(feature: Feature, topic: String)] = [
      (.transactions, InternalTopics.transactions), (.shares, InternalTopics.shareStates),
    ]
    return uses.contains {
      !broker.has($0.feature) && image.level(of: $0.feature) > 0 && image.topicID($0.topic) != nil
    }
  }

  /// UpdateFeatures (KIP-584, KIP-778). Either all of the updates are made, or none.
  mutating func updateFeatures(
    _ request: UpdateFeaturesRequest, at now: Instant, into effects: inout [ControllerEffect]
  ) -> UpdateFeaturesResponse {
    var named: Set<String> = []
    for update in request.featureUpdates {
      guard named.insert(update.feature).inserted else {
        return request.failed(.invalidRequest, "The feature \(update.feature) is named more than once.")
      }
      guard let problem = problem(with: update) else { continue }
      return request.failed(
        .invalidUpdateVersion,
        "The update failed for all features since the following feature had an error: Invalid update version "
          + "\(update.maxVersionLevel) for feature \(update.feature). \(problem)")
    }
    let changed = request.featureUpdates.filter { $0.maxVersionLevel != image.features[$0.feature] ?? 0 }
    if !request.validateOnly {
      append(changed.map { .featureLevel($0.feature, $0.maxVersionLevel) }, at: now, into: &effects)
    }
    var response = UpdateFeaturesResponse()
    response.errorMessage = nil
    response.results = request.featureUpdates.map { update in
      var result = UpdateFeaturesResponse.UpdatableFeatureResult()
      result.feature = update.feature
      result.errorMessage = nil
      return result
    }
    return response
  }

  private func problem(with update: UpdateFeaturesRequest.FeatureUpdateKey) -> String? {
    let name = update.feature
    let level = update.maxVersionLevel
    guard (1...3).contains(update.upgradeType) else { return "The controller does not support the given upgrade type." }
    guard level >= 0 else { return "A feature version cannot be less than 0." }
    guard let levels = Feature.all.first(where: { $0.name == name })?.levels else {
      // Kafka's own features can be turned off, although we lack them.
      let isKafkas = name == "streams.version" || image.features[name] != nil
      return isKafkas && level == 0 ? nil : "The controller does not support this feature."
    }
    guard levels.contains(level) else {
      return "The controller only supports versions \(levels.lowerBound)-\(levels.upperBound)"
    }
    if let broker = image.sortedBrokers.first(where: { !$0.supports(name, level: level) }) {
      return "Broker \(broker.id) does not support this version. Upgrade it first."
    }
    guard level < image.features[name] ?? 0 else { return nil }
    // Records are always written in their newest versions.
    if name == Feature.metadata.name { return "The metadata cannot be written in an older version." }
    if name == Feature.quorum.name { return "The voters cannot be taken out of the log again." }
    // Version 0 of the request has the flag, and later ones have the type.
    guard update.upgradeType == 1, !update.allowDowngrade else { return nil }
    return "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe "
      + "downgrade."
  }
}

extension MetadataRecord {
  static func featureLevel(_ name: String, _ level: Int16) -> MetadataRecord {
    var record = FeatureLevelRecord()
    record.name = name
    record.featureLevel = level
    return .featureLevel(record)
  }
}

extension UpdateFeaturesRequest: ControllerRequest {
  public var itemCount: Int { featureUpdates.count }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> UpdateFeaturesResponse {
    controller.updateFeatures(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> UpdateFeaturesResponse {
    var response = UpdateFeaturesResponse()
    response.errorCode = code
    response.errorMessage = message
    return response
  }
}
