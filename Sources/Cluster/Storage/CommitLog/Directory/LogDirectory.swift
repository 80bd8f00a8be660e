import Machine
import Primitives

/// A node's log directory: its owner, its checkpoints, and the partitions' folders.
///
/// First take the exclusive lock on `.lock`, with `PosixFiles.LockedDirectory`.
public final class LogDirectory {
  /// `meta.properties`, version 1.
  public struct Properties: Equatable, Sendable {
    public var clusterID: String
    public var nodeID: BrokerID
    public var directoryID: UUID128

    public init(clusterID: String, nodeID: BrokerID, directoryID: UUID128) {
      self.clusterID = clusterID
      self.nodeID = nodeID
      self.directoryID = directoryID
    }
  }

  /// The checkpoint files. They have an offset for each partition.
  public enum Checkpoint: String, Sendable, CaseIterable {
    case recoveryPoint = "recovery-point-offset-checkpoint"
    case logStart = "log-start-offset-checkpoint"
    /// High watermarks.
    case replication = "replication-offset-checkpoint"
    case cleaner = "cleaner-offset-checkpoint"
    /// Logs that lost their end and have not been in sync since. The offsets have no meaning. If there are no such
    /// logs, the file is missing.
    case lostEnds = "lost-ends-checkpoint"
  }

  /// A partition's folder.
  public struct PartitionFolder: Equatable, Sendable {
    public enum State: Equatable, Sendable {
      case live
      /// `-delete`: it will be removed.
      case deleted
      /// `-stray`: set aside because the metadata did not contain the partition.
      case stray
      /// `-future`: not touched.
      case other
    }
    public var name: String
    /// Except for a live folder, the topic's name may be cut off.
    public var partition: TopicPartition
    public var state: State
    /// From `partition.metadata`. Nil if that file is missing or damaged.
    public var topicID: TopicID?
    /// When a stray folder was set aside, in milliseconds since 1970. Nil if its name does not contain this.
    public var strayedAt: Int64?

    public init(
      name: String, partition: TopicPartition, state: State, topicID: TopicID?, strayedAt: Int64? = nil
    ) {
      self.name = name
      self.partition = partition
      self.state = state
      self.topicID = topicID
      self.strayedAt = strayedAt
    }
  }

  public let path: String
  package let fileSystem: any FileSystem

  public init(path: String, fileSystem: any FileSystem) {
    self.path = path
    self.fileSystem = fileSystem
  }

  // MARK: Clean shutdown

  /// Reads and removes `.kafka_cleanshutdown`. Returns the broker epoch of the clean shutdown. Nil after an unclean
  /// one.
  ///
  /// The removal is durable before anything is appended. Otherwise a later crash would look like a clean shutdown.
  public func takeCleanShutdown() throws(LogError) -> BrokerEpoch? {
    let name = Self.cleanShutdownFile
    guard let text = try text(name) else { return nil }
    let file = path + "/" + name
    let folder = path
    try io { () throws(FileError) in
      try fileSystem.unlink(file)
      try fileSystem.syncDirectory(folder)
    }
    guard let field = text.range(after: "\"brokerEpoch\":") else { return BrokerEpoch.none }
    let digits = text[field...].drop { $0 == " " }.prefix { $0 == "-" || $0.isNumber }
    return BrokerEpoch(Int64(digits) ?? -1)
  }

  /// The last step of a clean shutdown, after all logs were closed.
  public func markCleanShutdown(brokerEpoch: BrokerEpoch) throws(LogError) {
    try write(Self.cleanShutdownFile, "{\"version\":0,\"brokerEpoch\":\(brokerEpoch)}")
  }

  package var hasCleanShutdown: Bool { fileSystem.exists(path + "/" + Self.cleanShutdownFile) }

  static let cleanShutdownFile = ".kafka_cleanshutdown"

  /// The epoch of the clean shutdown after which a restored directory was copied, or `none`. Nil without a marker.
  package func restoredEpoch() throws(LogError) -> BrokerEpoch? {
    try text(Self.restoredFile).map { BrokerEpoch(Int64($0) ?? -1) }
  }

  /// Keeps the evidence of a restore until the broker has registered, because each start destroys it.
  package func markRestored(epoch: BrokerEpoch) throws(LogError) { try write(Self.restoredFile, "\(epoch.rawValue)") }

  package func removeRestoredMarker() throws(LogError) { try removeFile(Self.restoredFile) }

  /// Beside `quorum-state`, because it replaces the evidence in that file.
  private static let restoredFile = "__cluster_metadata-0/restored"

  // MARK: The machine

  /// Whether there was no reboot or remount since the last call of ``note(boot:)``. Then the page cache has lost
  /// nothing, even if processes crashed. `boot` identifies the time since the last of these. Nil if this is unknown.
  public func hasKeptPageCache(boot: String?) -> Bool {
    guard let boot, let known = try? text(Self.bootFile) else { return false }
    return [boot, boot + Self.listsMark, boot + Self.gapsMark + Self.listsMark].contains(known)
  }

  /// Whether the logs' lists of segments are right. Older versions remove segments without changing the lists. If one
  /// has run since, it has noted the machine's start without our mark.
  public var hasSegmentLists: Bool {
    guard let known = try? text(Self.bootFile) else { return false }
    return known.hasSuffix(Self.listsMark)
  }

  /// Whether every log that has copied a gap since its last checkpoint has a marker file. Release 0.5 wrote none.
  package var hasGapMarkers: Bool { (try? text(Self.bootFile))?.hasSuffix(Self.gapsMark + Self.listsMark) ?? false }

  private static let listsMark = " lists"
  private static let gapsMark = " gaps"

  /// Needs no sync: if a power failure removes the value, it is outdated anyway.
  public func note(boot: String) throws(LogError) { try note(boot: boot, hasGapMarkers: false) }

  package func note(boot: String, hasGapMarkers: Bool) throws(LogError) {
    try write(Self.bootFile, boot + (hasGapMarkers ? Self.gapsMark : "") + Self.listsMark, durable: false)
  }

  /// From now on, the page cache may have lost something: see ``hasKeptPageCache(boot:)``.
  public func forgetBoot() throws(LogError) { try removeFile(Self.bootFile) }

  static let bootFile = ".machine_boot"

  // MARK: Checkpoints

  /// When the node last ran, to the minute, because it keeps writing checkpoints. In milliseconds since 1970. Nil if
  /// unknown.
  public var lastRun: Int64? {
    Checkpoint.allCases.compactMap { fileSystem.lastWrite(to: path + "/" + $0.rawValue) }.max()
  }

  /// What a node knows about the time after the wall clock has jumped. Times are in milliseconds since 1970.
  public struct AssumedTime: Equatable, Sendable {
    /// The time without the jump.
    public var time: Int64
    /// The time after the jump. Nil if it was not written down.
    public var doubted: Int64?
    /// How long the node has run since the jump, in milliseconds.
    public var age: Int64

    public init(time: Int64, doubted: Int64?, age: Int64) {
      self.time = time
      self.doubted = doubted
      self.age = age
    }
  }

  /// Nil if the node believed the wall clock when it last ran. Otherwise the times of the files may be wrong, too.
  public var assumedTime: AssumedTime? {
    guard let text = try? text(Self.timeFile) else { return nil }
    let numbers = text.split(separator: " ").map { Int64($0) }
    guard let first = numbers.first, let time = first else { return nil }
    // Older versions wrote only the time.
    guard numbers.count == 3, let doubted = numbers[1], let age = numbers[2] else {
      return AssumedTime(time: time, doubted: nil, age: 0)
    }
    return AssumedTime(time: time, doubted: doubted, age: age)
  }

  /// Tells the next start what to assume. Nil if the wall clock is right.
  public func note(assumedTime: AssumedTime?) throws(LogError) {
    guard let assumedTime else { return try removeFile(Self.timeFile) }
    let jump = assumedTime.doubted.map { " \($0) \(assumedTime.age)" } ?? ""
    try write(Self.timeFile, "\(assumedTime.time)\(jump)", durable: false)
  }

  static let timeFile = ".assumed_time"

  public func has(_ checkpoint: Checkpoint) -> Bool { fileSystem.exists(path + "/" + checkpoint.rawValue) }

  /// Reads a checkpoint. Empty if the file is missing.
  ///
  /// - Throws: ``LogError/malformedFile(path:reason:)`` if the file is damaged.
  public func read(_ checkpoint: Checkpoint) throws(LogError) -> [TopicPartition: Offset] {
    guard let text = try text(checkpoint.rawValue) else { return [:] }
    let file = path + "/" + checkpoint.rawValue
    guard let rows = CheckpointText.rows(text, columns: 3) else {
      throw .malformedFile(path: file, reason: "not a checkpoint")
    }
    var offsets: [TopicPartition: Offset] = [:]
    for row in rows {
      guard let partition = Int32(row[1]), let offset = Int64(row[2]), partition >= 0, offset >= 0 else {
        throw .malformedFile(path: file, reason: "bad row \(row.joined(separator: " "))")
      }
      let name = TopicPartition(String(row[0]), PartitionID(partition))
      offsets[name] = min(offsets[name] ?? Offset(offset), Offset(offset))
    }
    return offsets
  }

  /// Replaces the whole checkpoint. It need not be durable if it only saves work.
  public func write(
    _ checkpoint: Checkpoint, _ offsets: [TopicPartition: Offset], durable: Bool = true
  ) throws(LogError) {
    let file = path + "/" + checkpoint.rawValue
    try io { () throws(FileError) in try fileSystem.replace(file, with: Self.text(of: offsets), durable: durable) }
  }

  /// Removes a checkpoint that is no longer needed.
  public func remove(_ checkpoint: Checkpoint) throws(LogError) { try removeFile(checkpoint.rawValue) }

  func removeFile(_ name: String) throws(LogError) {
    let file = path + "/" + name
    guard fileSystem.exists(file) else { return }
    try io { () throws(FileError) in try fileSystem.unlink(file) }
  }

  // MARK: Partitions

  /// The partitions' folders, sorted by name. Ignores other folders.
  public func partitions() throws(LogError) -> [PartitionFolder] {
    let folder = path
    var folders: [PartitionFolder] = []
    for name in try io({ () throws(FileError) in try fileSystem.list(folder) }) {
      guard let (partition, state) = Self.parse(name) else { continue }
      let file = name + "/partition.metadata"
      guard fileSystem.exists(path + "/" + file) || hasLog(name) else { continue }
      folders.append(
        PartitionFolder(
          name: name, partition: partition, state: state, topicID: try topicID(file),
          strayedAt: state == .stray ? Self.time(ofStray: name) : nil))
    }
    return folders
  }

  /// The path of a partition's folder.
  public func folder(of partition: TopicPartition) -> String { path + "/" + partition.description }

  /// Creates a partition's folder with its `partition.metadata`.
  ///
  /// - Parameter durable: whether to sync both before it returns. Without a sync, a power failure may remove the
  ///   folder. This loses no acknowledged record, because such a replica is in no ISR until it has caught up.
  public func createFolder(
    of partition: TopicPartition, topicID: TopicID, durable: Bool = true
  ) throws(LogError) {
    let folder = folder(of: partition)
    let parent = path
    try io { () throws(FileError) in
      try fileSystem.makeDirectory(folder)
      let metadata = folder + "/partition.metadata"
      // Kafka reads the first two lines. The id is written twice, because a flipped bit would make it another topic's
      // id.
      let text = Array("version: 0\ntopic_id: \(topicID)\ntopic_id: \(topicID)\n".utf8)
      if durable || fileSystem.exists(metadata) {
        try fileSystem.replace(metadata, with: text, durable: durable)
      } else {
        // A crash may leave the file empty, which counts as missing. In return, this needs half as many file
        // operations, which matters for a topic with a thousand partitions.
        try fileSystem.open(metadata, create: true).write(bytes: text, at: 0)
      }
      if durable { try fileSystem.syncDirectory(parent) }
    }
  }

  /// Renames the folder of a partition whose topic was deleted to `TOPIC-N.UNIQUE-delete`. Returns the new name.
  ///
  /// - Parameters:
  ///   - unique: makes the name unique, because a topic can be created and deleted several times.
  ///   - durable: whether to sync the directory before it returns.
  public func markDeleted(
    _ partition: TopicPartition, unique: UUID128, durable: Bool = true
  ) throws(LogError) -> String {
    try rename(partition, unique: unique, suffix: "-delete", durable: durable)
  }

  /// Renames the folder of a partition that the metadata does not contain to `TOPIC-N.UNIQUE-stray`, like Kafka.
  /// Returns the new name, which contains the time.
  ///
  /// - Parameter now: milliseconds since 1970.
  public func setAside(_ partition: TopicPartition, unique: UUID128, now: Int64) throws(LogError) -> String {
    let unique = UUID128(high: UInt64(clamping: now), low: unique.low)
    return try rename(partition, unique: unique, suffix: "-stray", durable: false)
  }

  /// Makes a stray folder the partition's folder again.
  public func takeBack(_ stray: String, as partition: TopicPartition) throws(LogError) {
    let (from, to) = (path + "/" + stray, folder(of: partition))
    try io { () throws(FileError) in try fileSystem.rename(from, to: to) }
  }

  /// The first 16 of a stray folder's unique digits are the time in milliseconds. If Apache Kafka renamed the folder,
  /// they are random, which is practically always a time in the far future.
  private static func time(ofStray name: String) -> Int64? {
    guard let dot = name.lastIndex(of: ".") else { return nil }
    let digits = name[name.index(after: dot)...].prefix(16)
    return digits.count == 16 ? Int64(digits, radix: 16) : nil
  }

  static func name(of partition: TopicPartition, unique: UUID128, suffix end: String) -> String {
    let digits = [unique.high, unique.low].map { word in
      let digits = String(word, radix: 16)
      return String(repeating: "0", count: 16 - digits.count) + digits
    }
    // A folder's name has at most 255 bytes. Kafka also cuts off the topic's name.
    let suffix = "-\(partition.partition).\(digits.joined())\(end)"
    return String(partition.topic.prefix(255 - suffix.utf8.count)) + suffix
  }

  private func rename(
    _ partition: TopicPartition, unique: UUID128, suffix: String, durable: Bool
  ) throws(LogError) -> String {
    let name = Self.name(of: partition, unique: unique, suffix: suffix)
    let from = folder(of: partition)
    let parent = path
    try io { () throws(FileError) in
      try fileSystem.rename(from, to: parent + "/" + name)
      if durable { try fileSystem.syncDirectory(parent) }
    }
    return name
  }

  /// Removes a folder with all its files.
  public func removeFolder(named name: String) throws(LogError) {
    let folder = path + "/" + name
    try io { () throws(FileError) in
      for file in try fileSystem.list(folder) { try fileSystem.unlink(folder + "/" + file) }
      try fileSystem.removeDirectory(folder)
    }
  }

  package static func parse(_ name: String) -> (TopicPartition, PartitionFolder.State)? {
    var stem = Substring(name)
    var state = PartitionFolder.State.live
    for (suffix, meaning) in [("-delete", PartitionFolder.State.deleted), ("-future", .other), ("-stray", .stray)]
    where name.hasSuffix(suffix) {
      guard let dot = name.lastIndex(of: ".") else { break }
      stem = name[..<dot]
      state = meaning
    }
    // `posts-00` is not the folder of `posts-0`.
    guard let dash = stem.lastIndex(of: "-"), dash > stem.startIndex,
      let partition = Int32(stem[stem.index(after: dash)...]), partition >= 0,
      "\(partition)" == stem[stem.index(after: dash)...]
    else { return nil }
    return (TopicPartition(String(stem[..<dash]), PartitionID(partition)), state)
  }

  private func hasLog(_ name: String) -> Bool {
    do {
      return try fileSystem.list(path + "/" + name).contains { LogOpener.offset(of: $0, suffix: ".log") != nil }
    } catch { return false }
  }

  /// The topic that the partition's folder belongs to. Nil if there is no folder, or if its `partition.metadata` is
  /// missing or damaged.
  public func owner(of partition: TopicPartition) throws(LogError) -> TopicID? {
    try topicID(partition.description + "/partition.metadata")
  }

  private func topicID(_ file: String) throws(LogError) -> TopicID? {
    guard let text = try text(file) else { return nil }
    let ids = text.split(whereSeparator: \.isNewline).filter { $0.hasPrefix("topic_id: ") }
      .map { TopicID(String($0.dropFirst(10))) }
    guard let first = ids.first, ids.allSatisfy({ $0 == first }), first?.isZero == false else { return nil }
    return first
  }

  /// The text of a file. Nil if the file is missing. Empty if it is so long that it must be damaged.
  func text(_ name: String) throws(LogError) -> String? {
    let file = path + "/" + name
    do {
      return String(decoding: try fileSystem.contents(of: file, upTo: LogSegment.longestIndex) ?? [], as: UTF8.self)
    } catch {
      if error.kind == .notFound { return nil }
      throw .file(error)
    }
  }

  func write(_ name: String, _ text: String, durable: Bool = true) throws(LogError) {
    let file = path + "/" + name
    try io { () throws(FileError) in try fileSystem.replace(file, with: Array(text.utf8), durable: durable) }
  }
}

extension String {
  /// The position after the first `pattern`.
  fileprivate func range(after pattern: String) -> Index? {
    var rest = Substring(self)
    while !rest.isEmpty {
      if rest.hasPrefix(pattern) { return rest.index(rest.startIndex, offsetBy: pattern.count) }
      rest = rest.dropFirst()
    }
    return nil
  }
}
