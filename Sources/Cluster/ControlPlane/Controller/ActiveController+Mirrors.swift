import Metadata
import Primitives
import Settings
import Wire

/// Mirrors are ordered with settings. The controller keeps them consistent, and adds what only it can do: new leader
/// epochs, and producer ids that the source does not use.
extension ActiveController {
  /// Checks changes of settings that concern mirrors. Nil removes a setting.
  func checkMirrors(_ changes: [(key: String, value: String?)], of resource: ConfigResource) throws(Refusal) {
    for (key, value) in changes {
      if resource.type == 2, key == MirrorMark.setting.name, let refusal = refusal(ofMark: value, on: resource.name) {
        throw refusal
      }
      guard resource.type == 4, let (name, field) = MirrorDefinition.field(key) else { continue }
      guard resource == .clusterDefault else { throw Refusal(message: "\(key) can only be set for all brokers.") }
      let before = image.state(ofMirror: name)
      let isDefined = changes.contains { $0.key == MirrorDefinition.key(name, .servers) && $0.value != nil }
      guard field == .state else {
        if before == nil, value != nil, !isDefined { throw Self.refused("There is no mirror \(name).") }
        continue
      }
      let isAllowed =
        switch value.flatMap(MirrorState.init) {
        case .following: before?.isCopying == true || isDefined
        case .switching: before?.isCopying == true
        case .switched: before == .switching || before == .switched
        case .promoted: before != nil
        case nil: before?.isCopying != true
        }
      guard isAllowed else {
        throw Self.refused(
          "The mirror \(name) is \(before?.rawValue ?? "unknown"), and cannot be \(value ?? "removed").")
      }
    }
  }

  /// A definition that is sent again must not take back what the mirror has done since. So unless it starts the mirror,
  /// it changes only what the operator chooses.
  func withoutStewardsFields(_ changes: [(key: String, value: String?)]) -> [(key: String, value: String?)] {
    let fields = changes.map { MirrorDefinition.field($0.key) }
    let defined = zip(changes, fields).compactMap { $0.value != nil && $1?.field == .servers ? $1?.mirror : nil }
    let running = Set(defined.filter { image.state(ofMirror: $0)?.isCopying == true })
    return zip(changes, fields).filter { change, place in
      guard let place, running.contains(place.mirror) else { return true }
      return switch place.field {
      case .servers, .source, .login, .topics, .exclude, .groups, .open: true
      case .complete: change.value == nil
      case .state, .rights, .users, .stale, .stops, .brokers, .deleted: false
      }
    }.map(\.0)
  }

  /// Why a topic may not get this value of `streamsocial.mirror`. Nil if it may.
  func refusal(ofMark text: String?, on topic: String) -> Refusal? {
    let before = image.mark(ofTopic: topic)
    let after = MirrorMark(text)
    if text != nil, after == nil || InternalTopics.contains(topic) {
      return Refusal(code: .invalidConfig, message: "Only `streamsocial mirror` sets \(MirrorMark.setting.name).")
    }
    if let before, before.role == .following, after?.role != .following || after?.epoch ?? .zero < before.epoch {
      return Self.refused("\(topic) is a mirror topic. To write to it, switch or promote the mirror \(before.mirror).")
    }
    guard let after, after.role == .following else { return nil }
    // A broker's request may arrive after the promotion.
    guard let mirror = image.mirror(after.mirror), mirror.state.isCopying, mirror.copies(topic: topic) else {
      return Self.refused("No mirror \(after.mirror) replicates \(topic).")
    }
    return nil
  }

  private static func refused(_ message: String) -> Refusal { Refusal(code: .policyViolation, message: message) }

  /// Appends the records that change a topic's mark, and what must precede a mirror's new state. Returns the rest.
  mutating func appendMirrorChanges(
    among records: [MetadataRecord], at now: Instant, into effects: inout [ControllerEffect]
  ) -> [MetadataRecord] {
    var rest: [MetadataRecord] = []
    for record in records {
      if case .config(let config) = record {
        if config.resourceType == 2, config.name == MirrorMark.setting.name, let mark = MirrorMark(config.value),
          let topic = image.topic(named: config.resourceName)
        {
          set(mark, on: topic, at: now, into: &effects)
          continue
        }
        if config.resourceType == 4, let (name, field) = MirrorDefinition.field(config.name), field == .state,
          let state = config.value.flatMap(MirrorState.init)
        {
          if state.isCopying { leaveCommonProducerIDs(at: now, into: &effects) }
          for (topic, mark) in image.topics(ofMirror: name) where !state.isCopying && mark.role == .following {
            set(mark.with(.promoted), on: topic, at: now, into: &effects)
          }
        }
      }
      rest.append(record)
    }
    return rest
  }

  /// One batch, so that no leader changes its way of writing within an epoch.
  private mutating func set(
    _ mark: MirrorMark, on topic: TopicRegistration, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    let needsEpochs =
      mark.role == .following || image.mark(ofTopic: topic.name)?.role == .following
      || topic.partitions.contains { $0.leaderEpoch < mark.epoch }
    let setting = MetadataImage.config(.topic(topic.name), MirrorMark.setting.name, mark.description)
    append([setting] + (needsEpochs ? topic.recordsOfNewEpochs(atLeast: mark.epoch) : []), at: now, into: &effects)
  }

  /// Every cluster counts producer ids from 0. A new producer with the id of a copied one could have its batches
  /// dropped as duplicates. So the first mirror moves this cluster to a random range of 2⁴⁰ ids.
  private mutating func leaveCommonProducerIDs(at now: Instant, into effects: inout [ControllerEffect]) {
    // New controllers skip ids, so an old cluster may have left the first range without a mirror.
    let commonRanges: Int64 = 1 << 8
    guard image.nextProducerID.rawValue >> 40 < commonRanges else { return }
    if flaw("a mirror keeps its producer ids") { return }
    var record = ProducerIdsRecord()
    record.brokerId = -1
    record.brokerEpoch = -1
    record.nextProducerId = Int64.random(in: commonRanges..<(1 << 22), using: &random) << 40
    append([.producerIds(record)], at: now, into: &effects)
  }

  /// Remembers the originals of the promoted topics that these records delete. The last thousand fit into a setting.
  func recordsOfDeletedCopies(among records: [MetadataRecord]) -> [MetadataRecord] {
    var originals: [String: [String]] = [:]
    for case .removeTopic(let removal) in records {
      guard let topic = image.topic(removal.topicId), let mark = image.mark(ofTopic: topic.name),
        mark.role == .promoted, !mark.source.isZero
      else { continue }
      originals[MirrorDefinition.key(mark.mirror, .deleted), default: []].append("\(mark.source)")
    }
    return originals.sorted { $0.key < $1.key }.map { key, ids in
      let all = SettingValue.items(image.configs[.clusterDefault]?[key] ?? "") + ids
      return MetadataImage.config(.clusterDefault, key, all.suffix(1000).joined(separator: ","))
    }
  }

  /// A mirror that loses a topic is no longer complete up to any moment. A fenced topic makes room for a new copy.
  func recordsForMirror(losing topic: String) -> [MetadataRecord] {
    guard let mark = image.mark(ofTopic: topic), mark.role != .promoted else { return [] }
    let names =
      mark.role == .following
      ? [mark.mirror] : image.mirrors.filter { $0.state.isCopying && $0.copies(topic: topic) }.map(\.name)
    return names.map { MetadataImage.config(.clusterDefault, MirrorDefinition.key($0, .complete), nil) }
  }
}
