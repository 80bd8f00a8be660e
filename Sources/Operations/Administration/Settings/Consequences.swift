import CommandLineTool
import KafkaClient
import Primitives
import Records
import Settings
import Wire

/// Says what a change would do to existing records and keys, in sentences that the user must confirm. If the cluster
/// does not tell, that is such a sentence, too.
package struct Consequences {
  /// How many of each partition's newest records are checked for keys.
  private static let keySample: Int64 = 1_000

  private let admin: Admin
  private let timeout: Duration

  package init(_ admin: Admin, timeout: Duration) {
    self.admin = admin
    self.timeout = timeout
  }

  /// Of new settings for a topic, and of a new number of partitions.
  package func ofAltering(topic name: String, _ changes: [SettingChange], partitions: Int?) async -> [String] {
    let limits = changes.filter { change in Retention.settings.contains { $0.name == change.name } }
    guard !limits.isEmpty || partitions != nil else { return [] }
    do {
      guard let topic = try await admin.topics(named: [name], timeout: timeout).first else { return [] }
      var warnings = limits.isEmpty ? [] : try await losses(in: topic, after: limits)
      // Brokers refuse to grow their internal topics.
      if let partitions, partitions > topic.partitions.count, !topic.isInternal, try await hasKeys(topic) {
        warnings.append(
          "\(name) has records with keys. With \(partitions) partitions instead of \(topic.partitions.count), most "
            + "keys get another partition, so consumers can see a key's new records before its old ones. Partitions "
            + "cannot be removed")
      }
      return warnings
    } catch BrokerError.refused(code: .unknownTopicOrPartition, _) {
      return []
    } catch {
      return ["cannot check whether this deletes records or moves keys of \(name): \(error)"]
    }
  }

  /// Of new settings for one broker, or for nil of new defaults for all. Topics inherit their retention from these.
  package func ofAltering(broker id: Int32?, _ changes: [SettingChange]) async -> [String] {
    guard changes.contains(where: { Retention.defaults.contains($0.name) }) else { return [] }
    do {
      let state = try await admin.broker.clusterState(timeout: timeout)
      let settings = try await describe(state.topics)
      var limits: [String: Retention] = [:]
      for member in state.brokers where id == nil || member.id == id {
        let broker = try await admin.describeBroker(member, keys: Retention.defaults, timeout: timeout)
        let before = broker.sources
        let after = broker.sources(after: changes, to: id == nil ? .brokersAtRunTime : .brokerAtRunTime)
        for topic in state.topics where topic.partitions.contains(where: { $0.replicas.contains(member.id) }) {
          let own = settings[topic.name]?.own ?? [:]
          let new = Retention(own, defaults: after).tightened(from: Retention(own, defaults: before))
          limits[topic.name] = new.combined(with: limits[topic.name] ?? Retention())
        }
      }
      return try await losses(in: state.topics, by: limits, settings)
    } catch {
      return ["cannot check whether this deletes records: \(error)"]
    }
  }

  // MARK: - Retention

  private struct Described {
    var own: [String: String] = [:]
    var all: [String: String] = [:]

    var isTiered: Bool { all[TopicSettings.remoteStorageEnable.name] == "true" }
  }

  private func describe(_ topics: [TopicDescription]) async throws -> [String: Described] {
    guard !topics.isEmpty else { return [:] }
    let keys = (Retention.settings + [TopicSettings.remoteStorageEnable]).map(\.name)
    let request = DescribeConfigsRequest(topics: topics.map(\.name), keys: keys)
    var found: [String: Described] = [:]
    for result in try await admin.broker.send(request, timeout: timeout).results {
      try BrokerError.check(result.errorCode, result.errorMessage)
      var described = Described()
      for row in result.configs {
        described.all[row.name] = row.value
        if row.configSource == TopicSetting.Source.topic.rawValue { described.own[row.name] = row.value }
      }
      found[result.resourceName] = described
    }
    return found
  }

  private func losses(in topic: TopicDescription, after changes: [SettingChange]) async throws -> [String] {
    let settings = try await describe([topic])
    let before = settings[topic.name]?.all ?? [:]
    var after = before
    for change in changes { after[change.name] = change.value }
    // The brokers' defaults matter only for a removed setting, and reading them needs another permission.
    var defaults = [SettingSources()]
    if changes.contains(where: { $0.value == nil }) {
      defaults = []
      for member in try await admin.broker.clusterState(ofTopics: [], timeout: timeout).brokers {
        defaults.append(try await admin.describeBroker(member, keys: Retention.defaults, timeout: timeout).sources)
      }
    }
    let new = defaults.reduce(Retention()) { $0.combined(with: Retention(after, defaults: $1)) }
    let limits = new.tightened(from: Retention(before, defaults: SettingSources()))
    return try await losses(in: [topic], by: [topic.name: limits], settings)
  }

  private func losses(
    in topics: [TopicDescription], by limits: [String: Retention], _ settings: [String: Described]
  ) async throws -> [String] {
    let affected = topics.filter { limits[$0.name] ?? Retention() != Retention() }
    guard !affected.isEmpty else { return [] }
    let extents = try await admin.extents(of: affected, timeout: timeout)
    var firstKept: [TopicPartition: Int64] = [:]
    for (age, alike) in Dictionary(grouping: affected, by: { limits[$0.name]?.milliseconds }) {
      guard let age else { continue }
      let oldest = WallClock.milliseconds.subtracting(clamping: age)
      firstKept.merge(try await admin.offsets(of: alike.flatMap(\.places), at: .time(oldest), timeout: timeout)) { $1 }
    }
    return try affected.flatMap { topic -> [String] in
      let limit = limits[topic.name] ?? Retention()
      let logs = try topic.places.map { place -> RetentionLoss.Log in
        guard let extent = extents[place], let start = extent.start, let end = extent.end,
          let kept = limit.milliseconds == nil ? start : firstKept[place]
        else { throw BrokerError.refused(code: .leaderNotAvailable, message: "\(place)") }
        // A tiered log's size includes the bucket, which brokers do not report.
        let bytes = settings[topic.name]?.isTiered == true ? nil : extent.bytes
        return RetentionLoss.Log(records: max(0, end - start), expired: max(0, kept - start), bytes: bytes)
      }
      return RetentionLoss.warnings(of: limit, in: topic.name, logs)
    }
  }

  // MARK: - Keys

  private func hasKeys(_ topic: TopicDescription) async throws -> Bool {
    let logs = try await admin.offsetRanges(of: topic.places, timeout: timeout)
    if let place = topic.places.first(where: { logs[$0] == nil }) {
      throw BrokerError.refused(code: .leaderNotAvailable, message: "\(place)")
    }
    let samples = logs.filter { !$1.isEmpty }.mapValues { max($0.lowerBound, $0.upperBound - Self.keySample) }
    for read in try await admin.reads(from: samples, timeout: timeout) {
      for (partition, from) in read.offsets {
        let answers = try await read.leader.fetch(
          topic.name, [FetchPosition(partition: partition, offset: from)], minBytes: 0, wait: .zero,
          isolation: .readUncommitted, timeout: timeout)
        for answer in answers {
          if let code = answer.error { throw BrokerError.refused(code: code, message: "\(topic.name)-\(partition)") }
          var hasKey = false
          _ = try answer.records(at: from..<Int64.max) { record, _ in
            hasKey = record.key != nil
            return !hasKey
          }
          if hasKey { return true }
        }
      }
    }
    return false
  }
}
