import Consensus
import Primitives

/// The quorum's log in memory. It knows what was written, and what would survive a crash.
///
/// A batch is one record of twenty bytes. Every record has a hash of the log up to it, so a single number shows whether
/// two logs are equal up to an offset. This hash is also the simulated state machine. For `RaftNode`, the log must be
/// like the shipped one, `MetadataLog`. `theSimulatedLogIsLikeTheShippedOne` compares them.
package struct RaftSimulatedLog: RaftLog {
  struct Entry: Hashable {
    var epoch: LeaderEpoch
    var value: UInt64
    /// The hash of the log up to and including this record.
    var chain: UInt64
  }

  static let entryBytes = 20
  static let snapshotBytes = 150

  private(set) var entries: [Entry] = []
  package private(set) var startOffset = Offset.zero
  package private(set) var startEpoch = LeaderEpoch.zero
  private(set) var startChain: UInt64 = 0
  /// Durable according to `flush`.
  package private(set) var flushedOffset = Offset.zero
  /// Really survives a crash.
  private(set) var durableOffset = Offset.zero
  package private(set) var latestSnapshot: SnapshotID?
  private(set) var snapshotChain: UInt64 = 0
  private var voterHistory = VoterHistory()
  /// The voters in the snapshot, as the value of their record. 0 for none.
  private var snapshotVoters: UInt64 = 0
  private var partial: (id: SnapshotID, bytes: [UInt8])?
  /// The lowest offset that was written since the last check.
  var uncheckedFrom = Offset.zero
  private(set) var flushes = 0
  /// A planted fault: `flush` does nothing.
  var ignoresFlush = false
  /// Whether `flush` fails.
  package var isBroken = false

  package init() {}

  package var endOffset: Offset { startOffset + Int64(entries.count) }
  package var lastEpoch: LeaderEpoch { entries.last?.epoch ?? startEpoch }

  /// The hash of everything below `offset`. Nil if this is not in the log.
  func chain(at offset: Offset) -> UInt64? {
    if offset == startOffset { return startChain }
    guard offset > startOffset, offset <= endOffset else { return nil }
    return entries[index(offset) - 1].chain
  }

  func entry(at offset: Offset) -> Entry? {
    guard offset >= startOffset, offset < endOffset else { return nil }
    return entries[index(offset)]
  }

  /// The epoch of the last record below `offset`.
  func epoch(before offset: Offset) -> LeaderEpoch {
    offset > startOffset ? entries[index(offset) - 1].epoch : startEpoch
  }

  private func index(_ offset: Offset) -> Int { Int(offset - startOffset) }

  package func endOffset(for epoch: LeaderEpoch) -> OffsetAndEpoch {
    let end = startOffset + Int64(entries.binarySearch { $0.epoch > epoch })
    return OffsetAndEpoch(offset: end, epoch: self.epoch(before: end))
  }

  static func extend(_ chain: UInt64, epoch: LeaderEpoch, value: UInt64) -> UInt64 {
    var source = RandomSource(seed: chain ^ (UInt64(UInt32(bitPattern: epoch.rawValue)) &* 0x9e37_79b9) ^ value)
    return source.next()
  }

  private mutating func push(_ value: UInt64, _ epoch: LeaderEpoch) {
    let chain = entries.last?.chain ?? startChain
    if let voters = Self.voters(in: value) { voterHistory.append(VoterSet(voters, at: endOffset)) }
    entries.append(Entry(epoch: epoch, value: value, chain: Self.extend(chain, epoch: epoch, value: value)))
  }

  package var voters: VoterSet? { voterHistory.latest }

  /// A record of voters has this bit, and one for each id.
  private static let votersMark: UInt64 = 1 << 62

  private static func value(of voters: [QuorumVoter]) -> UInt64 { voters.reduce(votersMark) { $0 | 1 << $1.id.rawValue } }

  /// Nil for other records.
  static func voters(in value: UInt64) -> [QuorumVoter]? {
    guard value >> 62 == 1 else { return nil }
    return (0..<Int32(32)).filter { value & 1 << $0 != 0 }.map { QuorumVoter(id: BrokerID($0), host: "", port: 0) }
  }

  package mutating func appendVoters(_ voters: [QuorumVoter], epoch: LeaderEpoch) throws(RaftLogError) -> Offset {
    push(Self.value(of: voters), epoch)
    return endOffset
  }

  package mutating func append(_ batch: ArraySlice<UInt8>, epoch: LeaderEpoch) throws(RaftLogError) -> Offset {
    push(batch.reduce(0) { $0 << 8 | UInt64($1) }, epoch)
    return endOffset
  }

  package mutating func appendLeaderChange(_ change: LeaderChange, epoch: LeaderEpoch) throws(RaftLogError) -> Offset {
    push(UInt64(1) << 63 | UInt64(UInt32(bitPattern: change.leader.id.rawValue)), epoch)
    return endOffset
  }

  package mutating func appendFetched(_ records: ArraySlice<UInt8>, leaderEpoch: LeaderEpoch) throws(RaftLogError) {
    var rest = records
    while !rest.isEmpty {
      guard rest.count >= Self.entryBytes else { throw .corrupt("a batch is cut off") }
      let base = rest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
      let epoch = LeaderEpoch(Int32(truncatingIfNeeded: rest.dropFirst(8).prefix(4).reduce(0) { $0 << 8 | UInt64($1) }))
      let value = rest.dropFirst(12).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
      guard base == UInt64(bitPattern: endOffset.rawValue), epoch >= lastEpoch, epoch <= leaderEpoch else {
        throw .corrupt("batch \(base) of epoch \(epoch) does not continue \(end)")
      }
      push(value, epoch)
      rest = rest.dropFirst(Self.entryBytes)
    }
  }

  package mutating func truncate(to offset: Offset) throws(RaftLogError) {
    entries.removeLast(max(0, Int(endOffset - max(offset, startOffset))))
    voterHistory.truncate(to: endOffset)
    flushedOffset = min(flushedOffset, endOffset)
    durableOffset = min(durableOffset, endOffset)
    uncheckedFrom = min(uncheckedFrom, endOffset)
  }

  package mutating func flush() throws(RaftLogError) {
    if isBroken { throw .storage("the disk is gone") }
    flushes += 1
    flushedOffset = endOffset
    if !ignoresFlush { durableOffset = endOffset }
  }

  /// Makes everything durable, as an operating system does from time to time.
  mutating func writeBack() { durableOffset = endOffset }

  /// Loses some of the records that were not flushed.
  package mutating func crash(_ random: inout RandomSource) -> Int {
    let lost = Int(Int64.random(in: 0...(endOffset - durableOffset), using: &random))
    entries.removeLast(lost)
    voterHistory.truncate(to: endOffset)
    uncheckedFrom = min(uncheckedFrom, endOffset)
    flushedOffset = durableOffset
    partial = nil
    return lost
  }

  package func read(from offset: Offset, upTo end: Offset, maxBytes: Int) throws(RaftLogError) -> [UInt8] {
    guard offset >= startOffset, offset < end else { return [] }
    let first = index(offset)
    let count = min(Int(end - offset), max(1, maxBytes / Self.entryBytes))
    var bytes: [UInt8] = []
    bytes.reserveCapacity(count * Self.entryBytes)
    for position in first..<(first + count) {
      Self.put(UInt64(bitPattern: startOffset.rawValue) + UInt64(position), 8, &bytes)
      Self.put(UInt64(UInt32(bitPattern: entries[position].epoch.rawValue)), 4, &bytes)
      Self.put(entries[position].value, 8, &bytes)
    }
    return bytes
  }

  private static func put(_ value: UInt64, _ width: UInt64, _ bytes: inout [UInt8]) {
    for place in (0..<width).reversed() { bytes.append(UInt8(truncatingIfNeeded: value >> (place * 8))) }
  }
}

extension RaftSimulatedLog {
  /// Creates a complete, durable snapshot of the committed state below `offset`. In a real node, this happens outside
  /// of the core.
  package mutating func createSnapshot(at offset: Offset) -> SnapshotID? {
    guard let chain = chain(at: offset), offset > (latestSnapshot?.offset ?? .zero) else { return nil }
    let id = SnapshotID(offset: offset, epoch: epoch(before: offset))
    latestSnapshot = id
    snapshotChain = chain
    snapshotVoters = voterHistory.latest(below: offset).map { Self.value(of: $0.voters) } ?? 0
    return id
  }

  package func snapshotSize(_ id: SnapshotID) -> Int64? { id == latestSnapshot ? Int64(Self.snapshotBytes) : nil }

  package func readSnapshot(_ id: SnapshotID, position: Int64, maxBytes: Int) throws(RaftLogError) -> [UInt8] {
    Array(Self.content(snapshotChain, snapshotVoters).dropFirst(Int(position)).prefix(maxBytes))
  }

  private static func content(_ chain: UInt64, _ voters: UInt64) -> [UInt8] {
    var bytes: [UInt8] = []
    put(chain, 8, &bytes)
    put(voters, 8, &bytes)
    var filling = RandomSource(seed: chain)
    while bytes.count < snapshotBytes { bytes.append(UInt8(truncatingIfNeeded: filling.next())) }
    return bytes
  }

  package mutating func writeSnapshot(
    _ id: SnapshotID, position: Int64, bytes: ArraySlice<UInt8>
  ) throws(RaftLogError) {
    if position == 0 { partial = (id, []) }
    guard let current = partial, current.id == id, current.bytes.count == Int(position) else {
      throw .corrupt("snapshot \(id) has a hole at \(position)")
    }
    partial = (id, current.bytes + bytes)
  }

  package mutating func installSnapshot(_ id: SnapshotID) throws(RaftLogError) {
    guard let whole = partial, whole.id == id else { throw .corrupt("snapshot \(id) is not there") }
    partial = nil
    let chain = whole.bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    let voters = whole.bytes.dropFirst(8).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    guard whole.bytes == Self.content(chain, voters) else { throw .corrupt("snapshot \(id) is damaged") }
    (snapshotVoters, voterHistory) = (voters, VoterHistory(Self.voters(in: voters).map { VoterSet($0, at: id.offset - 1) }))
    entries = []
    (startOffset, startEpoch, startChain) = (id.offset, id.epoch, chain)
    (flushedOffset, durableOffset, uncheckedFrom) = (id.offset, id.offset, id.offset)
    (latestSnapshot, snapshotChain) = (id, chain)
  }

  package mutating func deletePrefix(before offset: Offset) throws(RaftLogError) {
    guard offset > startOffset, offset <= endOffset, let chain = chain(at: offset) else { return }
    startEpoch = epoch(before: offset)
    entries.removeFirst(Int(offset - startOffset))
    (startOffset, startChain) = (offset, chain)
    uncheckedFrom = max(uncheckedFrom, offset)
  }
}
