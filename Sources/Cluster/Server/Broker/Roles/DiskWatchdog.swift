import Metadata
import Primitives

/// Decides when a broker asks to be fenced because its disk hangs, so that its partitions get other leaders.
///
/// Heartbeats come from the control loop and need no disk, so they do not show a hang. The data loop reports once a
/// second whether an fsync hangs. If the reports stop, that loop is itself blocked in a system call.
struct DiskWatchdog {
  private(set) var wantsFence = false
  private let broker: BrokerID
  private var silence = TimeSpan.zero
  private var lastHeartbeat: Instant?

  init(broker: BrokerID) { self.broker = broker }

  /// Staggered, because a shared disk blocks all brokers at once. After the first one is fenced, the others see a
  /// smaller ISR or get no response from the controller, and keep their partitions.
  private var timeout: TimeSpan { .seconds(10) + .milliseconds(1500) * Int64(broker.rawValue % 5) }

  mutating func dataLoopReported(isHung: Bool) {
    if flaw("a leader with a hung fsync keeps its partitions") { return }
    silence = .zero
    wantsFence = isHung
  }

  /// Call it when the controller has answered a heartbeat of the running broker.
  mutating func heartbeatAnswered(at now: Instant, interval: TimeSpan, _ image: MetadataImage) {
    if flaw("a leader with a hung fsync keeps its partitions") { return }
    // A longer gap means that this process or the controller was stalled too.
    silence = silence + min(now - (lastHeartbeat ?? now), interval + .milliseconds(250))
    lastHeartbeat = now
    if silence >= timeout, !wantsFence { wantsFence = canHandOver(in: image) }
  }

  private func canHandOver(in image: MetadataImage) -> Bool {
    image.topics.values.contains { topic in
      topic.partitions.contains { $0.leader == broker && $0.isr.count >= max(2, min(3, $0.replicas.count)) }
    }
  }
}
