import KafkaClient
import Sinks
import Social

/// What `user-actions` has beyond the timeline's results. Results that are missing or behind look like an empty platform.
package struct LogBacklog: Sendable {
  private static let catchUpTimeout = Duration.seconds(20)

  /// Whether the results have any record.
  package private(set) var hasResults = false
  package private(set) var hasImports = false
  package private(set) var hasSimulatedUsers = false
  package private(set) var hasAcceptances = false
  /// Whether it has a `lock` or an `unlock` that was not imported.
  package private(set) var hasLocks = false
  /// Whether it has a deletion that was not imported.
  package private(set) var hasDeletions = false
  /// Whether a part of it is unknown, because it is below the log start offset, as after an erasure.
  package private(set) var isTruncated = false

  /// Waits while the results catch up, and then reads the records that they still lack.
  package static func read(behind reader: SocialReader, servers: String, counts: PartitionCounts) async throws
    -> LogBacklog
  {
    let topic = SocialTopic.userActions.nameInCluster
    let partitions = (0..<Int32(counts[.userActions])).map {
      (number: $0, place: TopicPartition(topic, PartitionID($0)))
    }
    let ends = try await Admin.connect(to: servers).offsets(of: partitions.map(\.place), at: .latest)
    let starts = try await Admin.connect(to: servers).offsets(of: partitions.map(\.place), at: .earliest)
    let deadline = ContinuousClock.now + catchUpTimeout
    while true {
      let current = (try? reader.progress(of: .timeline)) ?? [:]
      let behind = partitions.filter {
        (current[PartitionName(.userActions, $0.number)]?.next ?? 0) < (ends[$0.place] ?? .max)
      }
      let names = behind.map { PartitionName(.userActions, $0.number) }
      if names.isEmpty || current.isEmpty || ContinuousClock.now > deadline {
        var backlog = try await WorkerThread.run { () throws(ClientError) in
          try LogBacklog(names, after: current, servers: servers)
        }
        backlog.isTruncated = zip(names, behind).contains { name, partition in
          let next: Int64 = current[name]?.next ?? 0
          return next < starts[partition.place, default: .max]
        }
        return backlog
      }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  private init(_ partitions: [PartitionName], after progress: [PartitionName: SocialReader.Progress], servers: String)
    throws(ClientError)
  {
    hasResults = progress.values.contains { $0.next > 0 }
    guard !partitions.isEmpty else { return }
    try LogRead.each(partitions, bootstrapServers: servers) { record in
      let next = progress[PartitionName(.userActions, record.partition)]?.next ?? 0
      guard record.offset >= next, let event = try? Event(json: record.value ?? []) else { return true }
      // The gateway marks the bookmark that it derives from a `save` as imported.
      if event.isImported, event.type != .bookmark { hasImports = true }
      if event.type == .acceptFollower { hasAcceptances = true }
      if !event.isImported, event.type == .lock || event.type == .unlock { hasLocks = true }
      if !event.isImported, event.removal != nil { hasDeletions = true }
      if SimulatedUsers.isSimulated(event.id, by: event.user) { hasSimulatedUsers = true }
      return !hasLocks
    }
  }
}
