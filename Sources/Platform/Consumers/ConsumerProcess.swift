import KafkaClient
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

  /// Under load, a fetch for each of the producers' batches would cost the brokers and this process more than the records.
  private static let fewFetches = [
    ClientSetting("fetch.min.bytes", "262144"), ClientSetting("fetch.wait.max.ms", "50"),
    ClientSetting("topic.metadata.refresh.interval.ms", "300"),
  ]

  public init(_ sink: Sink, bootstrapServers: String, directory: String, instance: Int = 1, createsTopics: Bool = false)
  {
    self.sink = sink
    self.bootstrapServers = bootstrapServers
    self.directory = directory
    self.instance = instance
    self.createsTopics = createsTopics
  }

  /// Returns after `isStopped` returns true and all records that were read are written.
  public func run(
    say: @escaping @Sendable (String) -> Void, until isStopped: @escaping @Sendable () -> Bool
  ) async throws(ConsumerError) {
    let counts = try await PlatformTopics.counts(on: bootstrapServers, creating: createsTopics)
    do throws(SinkError) { try sink.prepare(directory, for: counts) } catch { throw .results(error) }
    let platform = PlatformIdentity(directory: directory)
    let mark = InstanceMark(sink, instance: instance, in: directory)
    let training = sink == .recommendations ? ModelTraining(directory: directory, say: say) : nil
    while true {
      try await platform.requireAlone(in: [sink], instance: instance, on: bootstrapServers, say: say, until: isStopped)
      if isStopped() { return }
      do throws(ConsumerError) {
        return try await WorkerThread.run { () throws(ConsumerError) in
          try consume(counts, clientID: platform.clientID(of: sink), training, say: say, until: isStopped)
        }
      } catch {
        // After a session timeout, librdkafka may send a heartbeat without its member id. Brokers answer that it is
        // fenced, and the client ends for good.
        guard case .fenced = error, !mark.isReplaced else { throw error }
        say("lost its place in the group; joining again")
      }
    }
  }

  /// One membership in the group. Blocks.
  private func consume(
    _ counts: PartitionCounts, clientID: String, _ training: ModelTraining?, say: @escaping (String) -> Void,
    until isStopped: () -> Bool
  ) throws(ConsumerError) {
    let member: GroupMember
    do throws(ClientError) {
      member = try GroupMember(
        bootstrapServers: bootstrapServers, group: sink.rawValue,
        instanceID: PlatformIdentity.instanceID(of: sink, instance), topics: sink.topics.map(\.name), onlyValues: true,
        settings: [ClientSetting("client.id", clientID)] + Self.fewFetches)
    } catch {
      throw .kafka(error)
    }
    defer { member.close() }
    #if os(Linux)
      // Users wait for brokers and the gateway, but not for this thread. Elsewhere, this would change the whole process.
      // When processors are short, as during an import, searches come first and recommendations last.
      _ = nice(sink == .searchIndex ? 2 : sink == .recommendations ? 8 : 5)
    #endif
    let consumer = SinkConsumer(
      sink, counts: counts, directory: directory, instance: instance, source: member,
      now: { MonotonicClock.nanoseconds }, say: say,
      eachSecond: { hasFirstPartition in if hasFirstPartition { training?.startIfDue() } })
    defer { consumer.finish() }
    while !isStopped() { try consumer.step() }
  }
}
