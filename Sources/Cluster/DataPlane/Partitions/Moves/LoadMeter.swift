import Metadata
import Primitives

/// Measures how fast a replica grows, and remembers what the controller was told.
struct LoadMeter {
  /// Bytes since the last measurement.
  var written = 0
  private var bytesPerSecond = 0.0
  private var told: (bytes: Int64, bytesPerSecond: Int64, isLeader: Bool) = (0, 0, false)

  /// The rate is a mean over about so many seconds. They are few, so that a new replica soon agrees with the others.
  private static let memory = 3.0

  mutating func measure(after seconds: Double) {
    bytesPerSecond += (Double(written) / seconds - bytesPerSecond) * min(1, seconds / Self.memory)
    written = 0
  }

  /// Nil if the controller knows the load well enough.
  mutating func news(of id: TopicIDPartition, bytes: Int64, isLeader: Bool) -> ReplicaLoad? {
    let rate = Int64(bytesPerSecond)
    let isNew =
      abs(bytes - told.bytes) > told.bytes / 100 || abs(rate - told.bytesPerSecond) > told.bytesPerSecond / 50 + 50
      || (isLeader != told.isLeader && bytes > 0)
    guard isNew else { return nil }
    told = (bytes, rate, isLeader)
    return ReplicaLoad(id, bytes: bytes, bytesPerSecond: rate, isLeader: isLeader)
  }

  /// Another broker reports this partition now.
  mutating func resign() { told.isLeader = false }
}

extension HostedPartition {
  /// Call it about once a second. Returns the load if the controller should hear of it.
  func measureLoad(after seconds: Double) -> ReplicaLoad? {
    meter.measure(after: seconds)
    guard isLeader || move.isCopying else {
      meter.resign()
      return nil
    }
    return meter.news(of: id, bytes: Int64(log.sizeInBytes), isLeader: isLeader)
  }
}
