import Sinks

/// Decides when to write a probe, whether writes succeed, and whose results are stale.
///
/// A probe is a record in `user-actions`, the topic that every consumer reads. The partitions take turns. A consumer has
/// read a probe when the offset of its results has passed it.
///
/// Time is the number of ticks, one for each second in which the gateway ran. So a gateway that got no CPU time
/// does not blame brokers or consumers.
struct ProbeCore {
  /// The time between two probes. `user-actions` is kept forever, so probes must be rare.
  static let interval = 5
  /// Writes fail if a probe is not acknowledged within this time. A change of leader takes less.
  static let writeTimeoutSeconds = 5
  /// Results are stale if they lack a record for this long.
  static let staleAfter = 10
  /// How long a new platform may need to create its topics and form its groups.
  static let startupSeconds = 30
  /// Results are unreadable after this many failures in a row.
  static let failuresMax = 3
  private static let unreadMax = 1000

  /// What the probe knows about one consumer's results.
  struct Results: Equatable {
    /// The age of the oldest record that they lack. Nil if it is unknown.
    var behindMilliseconds: Int64?
    var isStale = false
    var isReadable = true

    var isCurrent: Bool { isReadable && !isStale }
  }

  private struct Reader {
    /// Stored probes that are not in the results yet, the oldest first.
    var unread: [(place: LogPlace, storedAt: Int)] = []
    var hasReadOne = false
    var behindMilliseconds: Int64?
    var failures = 0
  }

  private(set) var seconds = 0
  /// When the probe that has no result yet was sent.
  private var sentAt: Int?
  private var dueAt = 0
  private var turn = 0
  private var failure: String?
  /// The last probe was refused because the topics are a mirror's copies.
  private(set) var isStandby = false
  private var readers: [Sink: Reader] = [:]

  var isStarting: Bool { seconds < Self.startupSeconds }
  var isLastProbeStored: Bool { turn > 0 && failure == nil }

  /// Why writes fail. Nil if they succeed.
  var writeFailure: String? {
    if let failure { return failure }
    guard let sentAt, seconds - sentAt >= Self.writeTimeoutSeconds else { return nil }
    return "the brokers have not acknowledged a probe for \(seconds - sentAt) s"
  }

  /// A second has passed. Returns the partition that gets a probe now. `partitions` is nil until the topics are found.
  mutating func tick(partitions: Int32?) -> PartitionName? {
    seconds += 1
    guard let partitions, sentAt == nil, seconds >= dueAt else { return nil }
    sentAt = seconds
    return PartitionName(.userActions, Int32(turn % Int(partitions)))
  }

  mutating func stored(at place: LogPlace) {
    sentAt = nil
    failure = nil
    isStandby = false
    dueAt = seconds + Self.interval
    turn += 1
    for sink in Sink.allCases {
      var reader = readers[sink] ?? Reader()
      // If the log has lost its end, older probes at these offsets are gone.
      reader.unread.removeAll { $0.place.partition == place.partition && $0.place.offset >= place.offset }
      if reader.unread.count < Self.unreadMax { reader.unread.append((place, seconds)) }
      readers[sink] = reader
    }
  }

  /// The next tick tries the same partition again.
  mutating func failed(_ reason: String, isStandby: Bool = false) {
    sentAt = nil
    failure = reason
    self.isStandby = isStandby
  }

  /// - Parameters:
  ///   - progress: nil if the results cannot be read.
  ///   - behind: the age of the oldest event of users that they lack, in milliseconds.
  mutating func read(_ sink: Sink, _ progress: [PartitionName: SocialReader.Progress]?, behind: Int64?) {
    var reader = readers[sink] ?? Reader()
    reader.failures = progress == nil ? reader.failures + 1 : 0
    let waiting = reader.unread.count
    reader.unread.removeAll { progress?[$0.place.partition]?.next ?? 0 > $0.place.offset }
    reader.hasReadOne = reader.hasReadOne || reader.unread.count < waiting
    let oldestProbe = reader.unread.first.map { Int64(seconds - $0.storedAt) * 1000 }
    reader.behindMilliseconds = [behind, oldestProbe].compactMap { $0 }.max()
    readers[sink] = reader
  }

  func results(of sink: Sink) -> Results {
    let reader = readers[sink] ?? Reader()
    // The first condition also holds while the reading of the results hangs.
    let isBehind =
      reader.unread.first.map { seconds - $0.storedAt >= Self.staleAfter } ?? false
      || reader.behindMilliseconds ?? 0 >= Int64(Self.staleAfter) * 1000
    return Results(
      behindMilliseconds: reader.behindMilliseconds, isStale: isBehind && (reader.hasReadOne || !isStarting),
      isReadable: reader.failures < Self.failuresMax)
  }
}
