import KafkaClient
import Sinks
import Social

/// Finds the platform's topics, connects to them, and checks regularly that their numbers of partitions do not change.
struct ClusterLink: Sendable {
  enum State: Sendable {
    case missing(String)
    case found(PartitionCounts, [Producer], next: GatewayProducer.Source)
    case delivered([DeliveryReport])
    case read([LogTail.Event])
    case asked(LogEnds.Event)
  }

  var bootstrapServers: String
  var reader: SocialReader
  /// Otherwise it only asks where the partitions end.
  var readsLog: Bool
  var topics: @Sendable () async throws -> PartitionCounts
  var say: @Sendable (String) -> Void
  var failed: @Sendable (GatewayError) -> Void

  /// After this time, the client gets the answer that the outcome of its event is unknown.
  static let patience = 10_000
  /// How many milliseconds librdkafka waits for more events. `SendQueue` has already collected them, but without this
  /// wait librdkafka would send the first one of a group alone.
  private static let linger = 1

  /// Runs until its task is cancelled.
  func run(_ tell: @escaping @Sendable (State) -> Void) async {
    guard let (counts, producers) = await find(tell) else { return }
    tell(.found(counts, producers, next: { () throws(ClientError) in try makeProducers(counts) { tell(.delivered($0)) } }))
    guard readsLog else { return await watchEnds(counts, tell) }
    do throws(ClientError) {
      let tail = try LogTail(bootstrapServers: bootstrapServers, reader, PartitionNumbers(counts)) { tell(.read($0)) }
      defer { tail.stop() }
      await watch(counts)
    } catch { failed(.kafka(error)) }
  }

  private func watchEnds(_ counts: PartitionCounts, _ tell: @escaping @Sendable (State) -> Void) async {
    await withTaskGroup(of: Void.self) { group in
      for topic in SocialTopic.allCases {
        let ends = LogEnds(topic: topic, counts: counts, bootstrapServers: bootstrapServers, results: reader) { tell(.asked($0)) }
        group.addTask { await ends.askForEnds() }
        group.addTask { await ends.findBlanks() }
      }
      await watch(counts)
      group.cancelAll()
    }
  }

  /// Returns when a topic gets more partitions, because users and posts then move.
  private func watch(_ counts: PartitionCounts) async {
    while !Task.isCancelled {
      try? await Task.sleep(for: .seconds(10))
      // Ignore errors, because nobody can write while the cluster is down.
      guard let now = try? await topics(), let error = SinkError(change: counts, to: now) else { continue }
      return failed(.results(error))
    }
  }

  private func find(_ tell: @escaping @Sendable (State) -> Void) async -> (PartitionCounts, [Producer])? {
    var told = ""
    while !Task.isCancelled {
      do {
        let counts = try await topics()
        if let error = changed(counts) {
          failed(.results(error))
          return nil
        }
        let producers = try makeProducers(counts) { tell(.delivered($0)) }
        if !told.isEmpty { say("found the platform's topics") }
        return (counts, producers)
      } catch {
        let trouble = "\(error)"
        tell(.missing(trouble))
        if trouble != told { say("\(trouble); retrying every second") }
        told = trouble
      }
      try? await Task.sleep(for: .seconds(1))
    }
    return nil
  }

  private func makeProducers(
    _ counts: PartitionCounts, _ reports: @escaping @Sendable ([DeliveryReport]) -> Void
  ) throws(ClientError) -> [Producer] {
    var producers: [Producer] = []
    for _ in 0..<ProducerShards.count(for: counts) { producers.append(try makeProducer(counts, reports)) }
    return producers
  }

  private func makeProducer(_ counts: PartitionCounts, _ reports: @escaping @Sendable ([DeliveryReport]) -> Void) throws(ClientError) -> Producer {
    try Producer(
      bootstrapServers: bootstrapServers, topics: SocialTopic.allCases.map(\.nameInCluster), capacity: 0,
      settings: [
        ClientSetting("message.timeout.ms", "\(Self.patience)"), ClientSetting("client.id", "streamsocial-gateway"),
        ClientSetting("linger.ms", "\(Self.linger)"), ClientSetting("compression.codec", "lz4"),
        // A deleted topic would come back with the brokers' retention, and lose its events after a week.
        ClientSetting("allow.auto.create.topics", "false"),
        ClientSetting("topic.metadata.refresh.interval.ms", "\(counts.metadataRefreshMilliseconds)"), .detectsMisrouting,
      ], reports: reports)
  }

  /// Whether results were created with another number of partitions. Files that cannot be read are ignored here, and
  /// reported when a user asks for them.
  private func changed(_ counts: PartitionCounts) -> SinkError? {
    for sink in Sink.allCases {
      for (partition, progress) in (try? reader.progress(of: sink)) ?? [:] {
        let now = Int64(counts[partition.topic])
        if progress.partitions != now {
          return .partitionsChanged(topic: partition.topic.name, was: progress.partitions, now: now)
        }
      }
    }
    return nil
  }
}
