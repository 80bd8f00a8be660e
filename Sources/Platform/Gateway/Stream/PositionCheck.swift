import Feeds
import KafkaClient
import Primitives
import Sinks
import Social

/// Asks the brokers whether a client's position is from this log. After a promotion or a restore, the log may be
/// shorter, or have other records at the same offsets.
struct PositionCheck: Sendable {
  private static let timeout = Duration.seconds(5)

  let bootstrapServers: String
  let partitions: PartitionNumbers

  /// Where the stream continues, and whether it may miss events. `time` is that of its `StreamID`.
  func check(_ position: StreamPosition, time: Int64) async -> (position: StreamPosition, hasGap: Bool) {
    let places = partitions.names.map { TopicPartition($0.topic.nameInCluster, PartitionID($0.partition)) }
    do {
      let admin = try await Admin.connect(to: bootstrapServers)
      let ends = try await admin.offsets(of: places, at: .latest, timeout: Self.timeout)
      let possible = StreamPosition(next: zip(position.next, places).map { min($0, ends[$1] ?? .max) })
      guard possible == position, time > 0 else { return (possible, possible != position) }
      let newer = try await admin.offsets(of: places, at: .time(time + 1), timeout: Self.timeout)
      // If a leader has not answered, all its partitions are read. They may be thousands, so they share a reader.
      var readers: [String: TopicReader] = [:]
      for (place, next) in zip(places, position.next) where (0..<next).contains(newer[place] ?? 0) {
        var reader =
          if let known = readers[place.topic] { known } else {
            try await TopicReader(place.topic, servers: bootstrapServers)
          }
        if try await isWritten(after: time, at: next - 1, in: place, &reader) { return (position, true) }
        readers[place.topic] = reader
      }
      return (position, false)
    } catch {
      return (position, true)
    }
  }

  /// The search by time also finds old records of a producer whose clock was ahead, so the last record decides.
  private func isWritten(
    after time: Int64, at offset: Int64, in place: TopicPartition, _ reader: inout TopicReader
  ) async throws -> Bool {
    var isNewer = true
    let fetched = try await reader.read(place.partition.rawValue, from: offset, maxBytes: 1 << 20)
    _ = try fetched.records(at: offset..<offset + 1) { record, _ in
      isNewer = record.timestamp > time && record.timestamp <= WallClock.milliseconds + EventRing.clockTolerance
      return true
    }
    return isNewer
  }
}
