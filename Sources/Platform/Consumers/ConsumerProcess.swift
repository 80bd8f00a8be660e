import BrokerLogs
import Database
import KafkaClient
import PostgresResults
import Results
import SQLiteResults
import Sinks
import Social

#if os(Linux)
  import Glibc
#endif

/// Runs a sink's consumer on one thread until it is stopped.
public struct ConsumerProcess: Sendable {
  public var sink: Sink
  public var bootstrapServers: String
  /// The directory with the sinks' folders.
  public var directory: String
  /// Distinguishes the processes of one sink.
  public var instance: Int
  public var createsTopics: Bool
  /// Nil if the results are files in `directory`.
  public var database: PostgresStore?
  /// Whether the results may do without records that the log has lost.
  public var acceptsPartialLog = false
  /// `run` sets it.
  private(set) var partialLog: PartialLog
  /// Nil keeps notifications forever. The other sinks ignore it.
  package var notificationRetentionDays: Int?

  /// A place in a consumer group, and where its results go.
  struct Membership: Sendable {
    var group: String
    var instanceID: String
    var clientID: String
    var counts: PartitionCounts
    /// Nil for files.
    var generation: PostgresGeneration?
  }

  /// Under load, a fetch for each of the producers' batches would cost the brokers and this process more than the records.
  /// Each fetch and each refresh names all partitions.
  private static func fewFetches(_ counts: PartitionCounts) -> [ClientSetting] {
    [
      ClientSetting("fetch.min.bytes", "262144"), ClientSetting("fetch.wait.max.ms", counts.makeFetchesCostly ? "100" : "30"),
      ClientSetting("topic.metadata.refresh.interval.ms", "\(counts.metadataRefreshMilliseconds)"),
    ]
  }

  public init(_ sink: Sink, bootstrapServers: String, directory: String, instance: Int = 1, createsTopics: Bool = false)
  {
    self.sink = sink
    self.bootstrapServers = bootstrapServers
    self.directory = directory
    self.instance = instance
    self.createsTopics = createsTopics
    partialLog = PartialLog(sink, instance: instance, in: directory, hasOption: false)
  }

  /// Returns after `isStopped` returns true and all records that were read are written.
  public func run(
    say: @escaping @Sendable (String) -> Void, until isStopped: @escaping @Sendable () -> Bool
  ) async throws(ConsumerError) {
    var process: ConsumerProcess = self
    process.partialLog = PartialLog(sink, instance: instance, in: directory, hasOption: acceptsPartialLog)
    try await process.serve(say: say, until: isStopped)
  }

  private func serve(say: @escaping @Sendable (String) -> Void, until isStopped: @escaping @Sendable () -> Bool)
    async throws(ConsumerError)
  {
    let place = database.map(ResultPlace.database) ?? .files(directory)
    if createsTopics { try await DeletedLog.check(for: place, on: bootstrapServers) }
    let counts = try await PlatformTopics.counts(on: bootstrapServers, creating: createsTopics)
    try await PlatformTopics.protect(on: bootstrapServers, say: say)
    do throws(SinkError) { try sink.prepare(directory, for: database == nil ? counts : nil) } catch { throw .results(error) }
    let platform = PlatformIdentity(directory: directory)
    let notes = sink == .timeline && instance == 1 ? startUpdatingNotes(say: say) : nil
    defer { notes?.cancel() }
    let mark = InstanceMark(sink, instance: instance, in: directory)
    let training = sink == .recommendations ? ModelTraining(place, say: say) : nil
    if let database {
      let name = platform.name + (instance == 1 ? "" : "-\(instance)")
      let generations = GenerationConsumers(self, database, counts, name: name, mark, training, say: say)
      return try await generations.run(until: isStopped)
    }
    let views = LostViews(servers: bootstrapServers, directory: directory)
    try await views.checkBeforeConsuming(sink, say: say, until: isStopped)
    if isStopped() { return }
    defer { if sink == .timeline { views.recordShutdown() } }
    await DeferredRebuild(sink, in: directory).beginIfOrdered(on: bootstrapServers, say: say)
    let membership = Membership(
      group: sink.fileGroup, instanceID: PlatformIdentity.instanceID(of: sink, instance),
      clientID: platform.clientID(of: sink), counts: counts)
    repeat {
      try await platform.requireAlone(in: [sink], on: bootstrapServers, say: say, until: isStopped)
    } while try await consume(as: membership, mark, training, say: say, until: isStopped) == .mustRejoin
  }

  enum End { case stopped, mustRejoin }

  /// One membership in the group.
  func consume(
    as membership: Membership, _ mark: InstanceMark, _ training: ModelTraining?, say: @escaping @Sendable (String) -> Void,
    until isStopped: @escaping @Sendable () -> Bool
  ) async throws(ConsumerError) -> End {
    if isStopped() { return .stopped }
    var found: Set<SocialTopic> = []
    for topic in sink.topics where await LogLoss.isCompacting(topic, on: bootstrapServers) {
      say("\(LogLoss.compacting(topic)). Set cleanup.policy=delete, and keep the results: they may be the only copy")
      found.insert(topic)
    }
    let compacted = found
    do throws(ConsumerError) {
      try await WorkerThread.run { () throws(ConsumerError) in
        try work(as: membership, compacted: compacted, training, say: say, until: isStopped)
      }
      return .stopped
    } catch {
      if case .kafka(let cause) = error, cause.isMisrouting {
        say("\(cause); joining again with a new client")
        return .mustRejoin
      }
      // After a session timeout, librdkafka may send a heartbeat without its member id. Brokers answer that it is
      // fenced, and the client ends for good.
      guard case .fenced = error, !mark.isReplaced else { throw error }
      say("lost its place in the group; joining again")
      return .mustRejoin
    }
  }

  private func makeWriter(for membership: Membership) throws(ConsumerError) -> any ResultWriter {
    let days = sink == .notifications ? notificationRetentionDays : nil
    let retention = days.map { NotificationRetention(days: Int64($0)) { WallClock.milliseconds } }
    guard let database, let generation = membership.generation else {
      let writer = FileWriter(sink, counts: membership.counts, directory: directory)
      writer.retention = retention
      writer.acceptsGap = consent(for: membership)
      writer.timelineRequirement = TimelineRequirement(in: directory)
      return writer
    }
    do throws(DatabaseError) {
      let writer = try PostgresWriter(generation, in: database)
      writer.retention = retention
      writer.acceptsGap = consent(for: membership)
      return writer
    } catch { throw .results(.database(error)) }
  }

  private func consent(for membership: Membership) -> LogGap.Consent {
    { [partialLog, database] partition, end in
      if partialLog.accepts(gapIn: partition, before: end) { return true }
      let shared: AcceptedGaps? = membership.generation.flatMap { try? database?.acceptedGaps(of: $0) }
      return shared?.covers(gapIn: partition, before: end) == true
    }
  }

  /// Blocks.
  private func work(
    as membership: Membership, compacted: Set<SocialTopic>, _ training: ModelTraining?, say: @escaping (String) -> Void,
    until isStopped: () -> Bool
  ) throws(ConsumerError) {
    let writer = try makeWriter(for: membership)
    writer.compactedTopics = compacted
    let member: GroupMember
    do throws(ClientError) {
      member = try GroupMember(
        bootstrapServers: bootstrapServers, group: membership.group, instanceID: membership.instanceID,
        topics: sink.topics.map(\.nameInCluster), onlyValues: true,
        settings: [ClientSetting("client.id", membership.clientID), .detectsMisrouting] + Self.fewFetches(membership.counts))
      try member.detectTruncations()
    } catch {
      throw .kafka(error)
    }
    defer { member.close() }
    #if os(Linux)
      // Users wait for brokers and the gateway, but not for this thread. Elsewhere, this would change the whole process.
      // When processors are short, as during an import, searches come first and recommendations last.
      _ = nice(sink == .searchIndex ? 2 : sink == .recommendations ? 8 : 5)
    #endif
    // A broker that does not answer must not hold up the other partitions.
    let logs = BrokerLogs(servers: bootstrapServers, timeouts: .init(recovery: .seconds(2)))
    let source = HistorySource(member, topics: sink.topics, logs: logs) { writer.compactedTopics.insert($0) }
    (writer as? FileWriter)?.refreshLog = { [topics = sink.topics] name in
      guard let topic = topics.firstIndex(of: name.topic) else { return nil }
      let place = GroupMember.Partition(topic: topic, partition: name.partition)
      return try? source.ranges(of: [place], timeoutMilliseconds: 500)[place]
    }
    partialLog.resolve(membership.counts, in: logs)
    let guarded = GapGuard(source, topics: sink.topics, logs: logs, writer: writer, accepts: consent(for: membership))
    let consumer = SinkConsumer(
      sink, counts: membership.counts, directory: directory, instance: instance, source: guarded, writer: writer,
      now: { MonotonicClock.nanoseconds }, say: say,
      eachSecond: { hasFirstPartition in
        partialLog.resolve(membership.counts, in: logs)
        if hasFirstPartition { training?.startIfDue() }
      })
    defer { consumer.finish() }
    while !isStopped() { try consumer.step() }
  }
}
