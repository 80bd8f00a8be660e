import Metadata
import Primitives
import Records
import Settings
import Sharing

/// Reads one partition of `__share_group_state`, and finds the states with which the restored share groups begin.
///
/// - What was finished after the restore's moment comes again, because its results or its dead letters may be lost.
/// - Nothing counts as finished beyond the end of a restored log, because new records get those offsets.
/// - The last leader is forgotten. The state counts as reset just before the restored partition's first epoch.
struct ShareProgress {
  /// What one group has done in one partition.
  private struct Position {
    /// The last state before the moment. If the backup has none, the first start after it.
    var trusted: ShareState
    /// Whether the backup lacks the start that the group had at the moment.
    var isAhead = false
  }

  private let ends: [TopicIDPartition: Offset]
  private let image: MetadataImage
  private let moment: Int64
  /// The groups whose topic for dead letters lacks records from before the moment, or may lack some.
  private let groupsWithLostLetters: Set<String>
  private var newest = ShareStates()
  private var positions: [ShareKey: Position] = [:]

  init(_ findings: RestoreFindings, _ image: MetadataImage) {
    var ends: [TopicIDPartition: Offset] = [:]
    for partition in findings.partitions {
      guard let topic = image.topicID(partition.name.topic) else { continue }
      ends[TopicIDPartition(topic, partition.name.partition)] = partition.offsets.upperBound
    }
    self.ends = ends
    self.image = image
    moment = findings.groupsReturnTo ?? .max
    let hasMoment = findings.groupsReturnTo != nil
    let doubtful = findings.partitions.filter { !hasMoment || $0.completeAt == nil || !$0.lost.isEmpty }
    let topics = Set(doubtful.map(\.name.topic))
    let groups = image.configs.filter { resource, settings in
      resource.type == 32 && topics.contains(settings[GroupSettings.deadLetterTopic.name] ?? "")
    }
    groupsWithLostLetters = Set(groups.keys.map(\.name))
  }

  /// - Parameter start: that of the log. A piece may have earlier batches.
  mutating func read(_ bytes: UnsafeRawBufferPointer, from start: Offset) {
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try? batches.next() {
      guard header.nextOffset > start, !header.isControl, var records = try? RecordIterator(batch: batch) else {
        continue
      }
      while let record = try? records.next() {
        guard let name = record.key, let key = try? newest.replay((Array(name), record.value.map(Array.init))) else {
          continue
        }
        positions[key] = newest[key].map { position(after: positions[key], $0, writtenAt: record.timestamp) }
      }
    }
  }

  private func position(after old: Position?, _ state: ShareState, writtenAt: Int64) -> Position {
    if flaw("a restore keeps what workers finished later") { return Position(trusted: state) }
    guard writtenAt >= moment else { return Position(trusted: state) }
    let bare = ShareState(stateEpoch: state.stateEpoch, start: state.start)
    guard var position = old else { return Position(trusted: bare, isAhead: state.start > .zero) }
    // A leader stores the start that it has chosen before it delivers anything.
    guard position.trusted.start >= .zero else { return Position(trusted: bare) }
    // A reset that repeats records still holds.
    guard state.stateEpoch != position.trusted.stateEpoch, state.start >= .zero else { return position }
    if state.start <= position.trusted.start { position.trusted = bare }
    // After an unclean election, new records may have the offsets from the new state's end on.
    position.trusted.cut(at: state.end)
    return position
  }

  /// The state that the restored cluster gets.
  private func restored(_ key: ShareKey, _ position: Position) -> ShareState {
    let trusted = position.trusted
    var state = ShareState(stateEpoch: (newest[key]?.stateEpoch ?? 0).adding(clamping: 1), start: trusted.start)
    let lacksLetters = groupsWithLostLetters.contains(key.group)
    state.merge(start: trusted.start, trusted.ranges.filter { $0.outcome != .archived || !lacksLetters })
    state.cut(at: ends[key.partition] ?? .zero)
    return state
  }

  /// The groups that get finished records again.
  var rewoundGroups: [String] {
    positions.compactMap { key, position in
      guard let end = ends[key.partition], var last = newest[key] else { return nil }
      last.cut(at: end)
      let state = restored(key, position)
      return (state.start, state.finishedCount) < (last.start, last.finishedCount) ? key.group : nil
    }
  }

  /// The groups whose start may have passed records whose results or dead letters are lost. A state does not say how the
  /// records below its start have ended.
  var groupsAhead: [String] {
    positions.compactMap { key, position in
      let isDoubtful = position.isAhead || groupsWithLostLetters.contains(key.group)
      return isDoubtful && restored(key, position).start > .zero ? key.group : nil
    }
  }

  /// One batch with a snapshot for each state.
  func corrections(now: Int64) -> [[UInt8]] {
    positions.sorted { $0.key < $1.key }.compactMap { key, position in
      var state = restored(key, position)
      let firstEpoch = image.partition(key.partition)?.leaderEpoch ?? .zero
      state.leaderEpoch = LeaderEpoch(firstEpoch.rawValue.adding(clamping: -1)).resetMark
      let record = state.snapshot(of: key, wallClockMs: now)
      var batch = RecordBatchBuilder()
      batch.append(key: record.key, value: record.value, timestamp: now)
      return try? batch.build()
    }
  }
}
