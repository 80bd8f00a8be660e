import Database
import KafkaClient
import Libc
import Primitives
import SQLiteResults
import Sinks
import Social

/// Compares SQLite views with their groups' committed offsets. If the views are gone, or older than these offsets, then
/// blocks and deletions that were in effect are missing, and reads must fail until the timeline has them again.
package struct LostViews: Sendable {
  private let servers: String
  private let directory: String
  private var floor: TimelineFloor { TimelineFloor(in: directory) }
  private var seal: FolderSeal { FolderSeal(in: directory) }
  /// The offsets at the consumer's last shutdown. They reveal older databases that were written over the files.
  private var shutdown: TimelineFloor { TimelineFloor(in: directory, name: "timeline/shutdown-offsets") }

  private static let timeout: Duration = .seconds(2)
  private static let retryDelay: Duration = .milliseconds(250)
  /// The floor of a copy, until the end of the log is known.
  private static let unknownOffset: Int64 = .max

  package init(servers: String, directory: String) { (self.servers, self.directory) = (servers, directory) }

  /// Waits until the brokers respond, because the consumer's first file and first commit destroy the evidence.
  func checkBeforeConsuming(_ sink: Sink, say: (String) -> Void, until isStopped: () -> Bool)
    async throws(ConsumerError)
  {
    // A new cluster needs a moment to create its coordinators.
    var complaintIsDue: ContinuousClock.Instant = .now + .seconds(10)
    while !isStopped() {
      do {
        if !hasFiles(sink) {
          try await requireTimelineIfCommitted(sink)
          if sink == .timeline { try whileLocked { seal.renew() } }
        } else if sink == .timeline {
          try await updateFloor(say: say)
        }
        return
      } catch let error as DatabaseError {
        throw .results(.database(error))
      } catch {
        if .now >= complaintIsDue {
          say("cannot read the committed offsets: \(error); retrying")
          complaintIsDue = .now + .seconds(60)
        }
        try? await Task.sleep(for: Self.retryDelay)
      }
    }
  }

  /// Errors are ignored, because the committed offsets say the same once the brokers respond.
  func recordShutdown() {
    // Files that were replaced while the consumer ran must not erase the evidence.
    guard !isRolledBack else { return }
    try? whileLocked { () throws(DatabaseError) in
      try shutdown.store(try floor.positions { $0.topic == .userActions })
    }
  }

  /// The gateway may start before the consumer. It waits only briefly, because it also serves reads without brokers.
  /// The returned task continues the check, and repeats it whenever the files are replaced.
  package func checkBeforeServing(say: @escaping @Sendable (String) -> Void) async throws(DatabaseError)
    -> Task<Void, Never>
  {
    let deadline: ContinuousClock.Instant = .now + Self.timeout
    var isChecked: Bool = !hasFiles(.timeline)
    while !isChecked, .now < deadline {
      isChecked = (try? await updateFloor(say: say)) != nil
      if !isChecked { try? await Task.sleep(for: Self.retryDelay) }
    }
    if !isChecked { try blockReadsOfCopy(say: say) }
    return Task.detached { [isChecked] in await watch(isChecked: isChecked, say: say) }
  }

  private func watch(isChecked: Bool, say: (String) -> Void) async {
    var isChecked: Bool = isChecked
    while (try? await Task.sleep(for: .seconds(1))) != nil {
      guard !isChecked || isUnconfirmedCopy, hasFiles(.timeline) else { continue }
      isChecked = (try? await updateFloor(say: say)) != nil
      if !isChecked { try? blockReadsOfCopy(say: say) }
    }
  }

  private var isUnconfirmedCopy: Bool {
    seal.isBroken || (try? floor.stored())?.values.contains(Self.unknownOffset) == true
  }

  /// It opens all files, so it is not asked every second.
  private var isRolledBack: Bool { (try? shutdown.unreached(of: shutdown.stored()).isEmpty) != true }

  private func blockReadsOfCopy(say: (String) -> Void) throws(DatabaseError) {
    // Files that were never sealed must still open without a cluster.
    guard seal.isBroken && !seal.isMissing || isRolledBack else { return }
    let offsets: TimelineFloor.Offsets = try unknownFloor()
    guard offsets != (try? floor.stored()) else { return }
    try whileLocked { () throws(DatabaseError) in try floor.store(offsets) }
    say("the views were copied or restored; reads fail until the brokers confirm that the timeline is current")
  }

  private func unknownFloor() throws(DatabaseError) -> TimelineFloor.Offsets {
    let partitions = try SinkDirectory(directory, .timeline).generations().filter { $0.key.topic == .userActions }
    return partitions.mapValues { _ in Self.unknownOffset }
  }

  /// Gateways and consumers replace the floor and the seal through the same temporary files.
  private func whileLocked(_ body: () throws(DatabaseError) -> Void) throws(DatabaseError) {
    let descriptor: Int32 = open(SinkDirectory(directory, .timeline).path, O_RDONLY | O_CLOEXEC)
    defer { if descriptor >= 0 { close(descriptor) } }
    while descriptor >= 0, flock(descriptor, LOCK_EX) != 0, errno == EINTR {}
    try body()
  }

  private func hasFiles(_ sink: Sink) -> Bool { (try? SinkDirectory(directory, sink).generations().isEmpty) == false }

  private func requireTimelineIfCommitted(_ sink: Sink) async throws {
    let requirement = TimelineRequirement(in: directory)
    if requirement.isSet { return }
    for group in [sink, .timeline] {
      // A group that the ACLs hide may have committed.
      guard try await committedOffsets(of: group)?.values.contains(where: { $0 > 0 }) != false else { return }
    }
    try requirement.set()
  }

  private func updateFloor(say: (String) -> Void) async throws {
    // First, because a running consumer commits only what its files have, and only after it has stored the floor.
    let committed: [TopicPartition: Int64] = try await committedOffsets(of: .timeline) ?? [:]
    let isCopy: Bool = isUnconfirmedCopy || seal.isMissing || isRolledBack
    let stored: TimelineFloor.Offsets? = try? floor.stored()
    var offsets: TimelineFloor.Offsets = stored ?? [:]
    for (place, offset) in committed where place.topic == SocialTopic.userActions.nameInCluster && offset >= 0 {
      offsets.merge([PartitionName(.userActions, place.partition.rawValue): offset], uniquingKeysWith: max)
    }
    // A copy must reach the end of the log, because committed offsets lag, expire and can be reset.
    if isCopy { offsets = try unknownFloor() }
    offsets = try floor.unreached(of: offsets)
    if !offsets.isEmpty { offsets = try floor.unreached(of: try await limitedToLogEnds(offsets)) }
    try whileLocked { () throws(DatabaseError) in
      if offsets != stored { try floor.store(offsets) }
      if isCopy { try shutdown.store([:]) }
      // A copy that has arrived during this check needs its own.
      if isCopy || !seal.isBroken { seal.renew() }
    }
    if !offsets.isEmpty, offsets != stored {
      say("the timeline's files are older than the log; reads fail until it has caught up")
    }
  }

  /// A log that has lost its end might not reach these offsets for a long time.
  private func limitedToLogEnds(_ offsets: TimelineFloor.Offsets) async throws(BrokerError) -> TimelineFloor.Offsets {
    func place(of name: PartitionName) -> TopicPartition {
      TopicPartition(name.topic.nameInCluster, PartitionID(name.partition))
    }
    let admin = try await Admin.connect(to: servers, timeout: Self.timeout)
    // The floor must be stored even if some partitions have no leader.
    let ends = (try? await admin.offsets(of: offsets.keys.map(place), at: .latest, timeout: Self.timeout)) ?? [:]
    return Dictionary(uniqueKeysWithValues: offsets.map { ($0.key, min($0.value, ends[place(of: $0.key)] ?? .max)) })
  }

  /// Nil if the ACLs hide the group.
  private func committedOffsets(of sink: Sink) async throws(BrokerError) -> [TopicPartition: Int64]? {
    do throws(BrokerError) {
      let admin = try await Admin.connect(to: servers, timeout: Self.timeout)
      let address = try await admin.coordinator(of: sink.fileGroup, timeout: Self.timeout).address
      let coordinator = try await admin.broker.connect(to: address)
      let groups = try await coordinator.committedOffsets(of: [sink.fileGroup], timeout: Self.timeout)
      if let code = groups.first?.error, code != .groupIdNotFound {
        throw .refused(code: code, message: sink.fileGroup)
      }
      let rows = groups.flatMap(\.offsets).map { (TopicPartition($0.topic, PartitionID($0.partition)), $0.offset) }
      return Dictionary(rows, uniquingKeysWith: max)
    } catch {
      guard case .refused(code: .groupAuthorizationFailed, _) = error else { throw error }
      return nil
    }
  }
}
