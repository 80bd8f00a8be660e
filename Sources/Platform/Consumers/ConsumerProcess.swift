import KafkaClient
import Sinks
import Social

/// Runs a sink's consumer on one thread until it is stopped.
public struct ConsumerProcess: Sendable {
  public var sink: Sink
  public var bootstrapServers: String
  /// The directory with the sinks' folders.
  public var directory: String
  /// Distinguishes the processes of one sink.
  public var instance: Int
  public var createsTopics: Bool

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
    try await WorkerThread.run { () throws(ConsumerError) in
      let member: GroupMember
      do throws(ClientError) {
        member = try GroupMember(
          bootstrapServers: bootstrapServers, group: sink.rawValue, instanceID: "\(sink.rawValue)-\(instance)",
          topics: sink.topics.map(\.name), onlyValues: true)
      } catch {
        throw ConsumerError.kafka(error)
      }
      defer { member.close() }
      let training = sink == .recommendations ? ModelTraining(directory: directory, say: say) : nil
      let consumer = SinkConsumer(
        sink, counts: counts, directory: directory, instance: instance, source: member,
        now: { MonotonicClock.nanoseconds }, say: say,
        eachSecond: { hasFirstPartition in if hasFirstPartition { training?.startIfDue() } })
      defer { consumer.finish() }
      while !isStopped() { try consumer.step() }
    }
  }
}
