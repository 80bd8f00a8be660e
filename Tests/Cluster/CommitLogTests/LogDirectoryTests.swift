import CommitLog
import Foundation
import Machine
import PosixFiles
import Primitives
import SimulatedMachine
import Testing

@Suite struct Directories {
  let id = UUID128(high: 1, low: 2)

  @Test func kafkasDirectoryIsUnderstood() throws {
    let path = Vectors.root.appendingPathComponent("n1-clean").path
    let directory = LogDirectory(path: path, fileSystem: PosixFileSystem())
    let properties = try #require(try directory.properties())
    #expect(properties.clusterID == "c3RyZWFtc29jaWFsLWRpcg" && properties.nodeID == BrokerID(1))
    #expect(properties.directoryID.description == "AAAAAAAAAAEAAAAAAAAAAQ")
    let points = try directory.read(.recoveryPoint)
    #expect(points.count == 15 && points[TopicPartition("profiles", PartitionID(0))] == Offset(400))
    #expect(try directory.read(.logStart) == [TopicPartition("trimmed", PartitionID(0)): Offset(43)])
    let folders = try directory.partitions()
    #expect(folders.filter { $0.state == .live }.count == 16)
    let deleted = try #require(folders.first { $0.state == .deleted })
    #expect(deleted.partition == TopicPartition("deleted", PartitionID(0)))
    let offsets = try #require(folders.first { $0.name == "__consumer_offsets-0" })
    #expect(offsets.topicID?.description == "2ydUpGsCRh-yETNID1UnLA")
  }

  @Test func aDirectoryOfAnotherClusterOrNodeIsRefused() throws {
    let folder = try TemporaryFolder()
    let directory = LogDirectory(path: folder.path + "/data", fileSystem: PosixFileSystem())
    let made = try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: id)
    #expect(try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: .zero) == made)
    for (cluster, node, isDeleted) in [("two", 1, false), ("one", 2, false), ("one", 2, true), ("two", 1, true)] {
      // People delete the file that seems to be in their way. Its copy says the same.
      if isDeleted { try? PosixFileSystem().unlink(folder.path + "/data/meta.properties") }
      do {
        _ = try directory.open(clusterID: cluster, nodeID: BrokerID(Int32(node)), newDirectoryID: id)
        Issue.record("opened the directory of another cluster or node")
      } catch {
        guard case .refused = error as LogError else { throw error }
      }
    }
    // If only this file is another node's, the copy still says whose the data is.
    let other = LogDirectory(path: folder.path + "/other", fileSystem: PosixFileSystem())
    _ = try other.open(clusterID: "one", nodeID: BrokerID(2), newDirectoryID: id)
    let files = PosixFileSystem()
    let foreign = try files.contents(of: folder.path + "/other/meta.properties")
    try files.replace(folder.path + "/data/meta.properties", with: foreign, durable: false)
    #expect(try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: .zero) == made)
    #expect(try directory.properties() == made)
  }

  @Test func checkpointsMarkersAndFoldersRoundTrip() throws {
    let disk = MemoryFileSystem()
    let directory = LogDirectory(path: "data", fileSystem: disk)
    _ = try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: id)
    let partition = TopicPartition("user-actions", PartitionID(3))
    let topic = TopicID(high: 77, low: 78)
    for checkpoint in LogDirectory.Checkpoint.allCases {
      #expect(try directory.read(checkpoint).isEmpty)
      try directory.write(checkpoint, [partition: Offset(9), TopicPartition("a", PartitionID(0)): Offset(4)])
      #expect(try directory.read(checkpoint).count == 2)
      let text = String(decoding: try disk.contents(of: "data/\(checkpoint.rawValue)"), as: UTF8.self)
      #expect(text == "0\n4\na 0 4\na 0 4\nuser-actions 3 9\nuser-actions 3 9\n")
    }
    #expect(try directory.takeCleanShutdown() == nil)
    try directory.markCleanShutdown(brokerEpoch: BrokerEpoch(41))
    try directory.createFolder(of: partition, topicID: topic)
    // Everything is durable, so a crash changes nothing.
    var random = RandomSource(seed: 1)
    disk.crash(using: &random)
    #expect(try directory.read(.recoveryPoint)[partition] == Offset(9))
    #expect(try directory.takeCleanShutdown() == BrokerEpoch(41))
    disk.crash(using: &random)
    #expect(try directory.takeCleanShutdown() == nil)
    let log = try openLog(disk, at: directory.folder(of: partition))
    try log.add(try makeBatch())
    #expect(try directory.partitions().map(\.topicID) == [topic])
    let name = try directory.markDeleted(partition, unique: id)
    #expect(name == "user-actions-3.00000000000000010000000000000002-delete")
    #expect(try directory.partitions().map(\.state) == [.deleted])
    try directory.removeFolder(named: name)
    #expect(try directory.partitions().isEmpty)
  }

  /// An older version notes the machine's start in its own way. So the next start sees that it has run.
  @Test func aRunOfAnOlderVersionIsNoticed() throws {
    let disk = MemoryFileSystem()
    let directory = LogDirectory(path: "data", fileSystem: disk)
    _ = try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: id)
    try directory.note(boot: "a")
    #expect(directory.hasKeptPageCache(boot: "a") && directory.hasSegmentLists)
    #expect(!directory.hasKeptPageCache(boot: "b"))
    try disk.replace("data/.machine_boot", with: Array("a".utf8), durable: false)
    #expect(directory.hasKeptPageCache(boot: "a") && !directory.hasSegmentLists)
  }

  /// A start opens thousands of logs, so opening one must be cheap.
  @Test func aLogIsOpenedWithTwoLooksAtItsFolder() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    try log.add(try makeBatch())
    let before = disk.listCount
    #expect(try openLog(disk).logEndOffset == Offset(1))
    #expect(disk.listCount - before == 2)
  }

  @Test func malformedFilesAreNamed() throws {
    let disk = MemoryFileSystem()
    let directory = LogDirectory(path: "data", fileSystem: disk)
    _ = try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: id)
    for text in ["", "0\n", "1\n0\n", "0\n2\na 0 1\n", "0\n1\na 0 x\n", "0\n1\na 0 1"] {
      try disk.replace("data/recovery-point-offset-checkpoint", with: Array(text.utf8), durable: true)
      #expect(throws: LogError.self) { try directory.read(.recoveryPoint) }
    }
    for name in ["data/meta.properties", "data/meta.properties.copy"] {
      try disk.replace(name, with: Array("version=1\nnode.id=x\n".utf8), durable: true)
    }
    #expect(throws: LogError.self) { try directory.properties() }
  }

  /// No later flush would sync it, even if the topic asks for syncs by then.
  @Test(arguments: 1...10 as ClosedRange<UInt64>) func aCleanCloseMakesTheTopicsIDDurable(seed: UInt64) throws {
    let disk = MemoryFileSystem()
    let directory = LogDirectory(path: "/data", fileSystem: disk)
    _ = try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: id)
    let partition = TopicPartition("events", PartitionID(0))
    let topic = TopicID(high: 77, low: 78)
    try directory.createFolder(of: partition, topicID: topic, durable: false)
    let log = try openLog(disk, at: directory.folder(of: partition))
    try log.add(try makeBatch(3))
    try log.close(clean: true)
    try disk.syncDirectory(directory.path)
    var random = RandomSource(seed: seed)
    disk.crash(using: &random)
    #expect(try directory.owner(of: partition) == topic)
  }

  /// Goal: if a folder, pipe or broken link has the name of a file, only this file counts as missing. Method: there are
  /// such things in the places of many files. A folder that is not ours stays as it is.
  @Test func foldersAndPipesInThePlaceOfFilesDoNotStopAStart() throws {
    let folder = try TemporaryFolder()
    let disk = PosixFileSystem(survivesPowerLoss: false)
    let directory = LogDirectory(path: folder.path + "/data", fileSystem: disk)
    _ = try directory.open(clusterID: "one", nodeID: BrokerID(1), newDirectoryID: id)
    let partition = TopicPartition("events", PartitionID(0))
    try directory.createFolder(of: partition, topicID: TopicID(high: 77, low: 78))
    let place = directory.folder(of: partition)
    let log = try openLog(disk, at: place)
    try log.add(try makeBatch(3))
    try log.close(clean: true)
    #expect(directory.setAsideObstacles() == [])

    let zero = "00000000000000000000"
    var obstacles = [
      "\(zero).index", "\(zero).timeindex", "00000000000000000003.snapshot", "00000000000000000100.log",
      "leader-epoch-checkpoint", "partition.metadata",
    ].map { "\(place)/\($0)" }
    obstacles += LogDirectory.Checkpoint.allCases.map { "\(directory.path)/\($0.rawValue)" }
    obstacles.append("\(directory.path)/.kafka_cleanshutdown")
    for (index, path) in obstacles.enumerated() {
      if disk.exists(path) { try disk.unlink(path) }
      switch index % 3 {
      case 0: try disk.makeDirectory(path)
      case 1: #expect(mkfifo(path, 0o600) == 0)
      default: try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: "/nowhere/at-all")
      }
    }
    for path in ["backup-2026", "backup-2026/monday"] { try disk.makeDirectory("\(directory.path)/\(path)") }
    _ = try disk.open("\(directory.path)/backup-2026/notes.log", create: true)
    #expect(Set(directory.setAsideObstacles()) == Set(obstacles))
    #expect(directory.setAsideObstacles() == [])
    #expect(try directory.takeCleanShutdown() == nil)
    for checkpoint in LogDirectory.Checkpoint.allCases { #expect(try directory.read(checkpoint).isEmpty) }
    let found = try directory.partitions()
    #expect(found.count == 1 && found.first?.topicID == nil)
    #expect(try openLog(disk, at: place).logEndOffset == Offset(3))
  }

  @Test func aFolderInThePlaceOfTheLockIsRenamed() throws {
    let folder = try TemporaryFolder()
    let disk = PosixFileSystem()
    try disk.makeDirectory(folder.path + "/.lock")
    let first = try LockedDirectory(folder.path)
    #expect(throws: FileError.self) { _ = try LockedDirectory(folder.path) }
    #expect(try disk.list(folder.path) == [".lock", ".lock.1.not-a-file"])
    withExtendedLifetime(first) {}
  }

  @Test func aLinkInThePlaceOfTheLockIsRenamed() throws {
    let folder = try TemporaryFolder()
    try FileManager.default.createSymbolicLink(
      atPath: folder.path + "/.lock", withDestinationPath: "/nowhere/at-all")
    let first = try LockedDirectory(folder.path)
    #expect(throws: FileError.self) { _ = try LockedDirectory(folder.path) }
    #expect(PosixFileSystem().isFile(folder.path + "/.lock"))
    withExtendedLifetime(first) {}
  }

  @Test func aDirectoryIsLockedOnce() throws {
    let folder = try TemporaryFolder()
    var first: LockedDirectory? = try LockedDirectory(folder.path)
    do {
      _ = try LockedDirectory(folder.path)
      Issue.record("locked twice")
    } catch {
      #expect(error.kind == .locked)
    }
    // People delete files that seem to be in their way.
    try PosixFileSystem().unlink(folder.path + "/.lock")
    #expect(throws: FileError.self) { _ = try LockedDirectory(folder.path) }
    #expect(first != nil)
    first = nil
    _ = try LockedDirectory(folder.path)
    #expect(throws: FileError.self) { _ = try PosixFileSystem().open(folder.path + "/none", create: false) }
  }
}

/// Apache Kafka's own tool reads our files. Needs `KAFKA_HOME`.
@Suite struct KafkaReadsOurs {
  static let home = ProcessInfo.processInfo.environment["KAFKA_HOME"]

  /// A power failure may leave zeros in a transaction index. They must not pass for aborted transactions.
  @Test func recoveryReplacesATornTransactionIndex() throws {
    let folder = try TemporaryFolder()
    let path = folder.path + "/events-0"
    let log = try openLog(PosixFileSystem(), LogConfig(), at: path)
    try log.truncateFully(startingAt: Offset(7))
    try log.add(try makeBatch(1, producer: 5, epoch: 0, sequence: 0, isTransactional: true))
    try log.add(try EndTransactionMarkerBatch.abort(producer: 5))
    try log.close(clean: false)
    try Data(count: 34).write(to: URL(fileURLWithPath: path + "/00000000000000000007.txnindex"))
    let opened = try PartitionLog.open(
      directory: path, config: LogConfig(), fileSystem: PosixFileSystem(), recoveryPoint: .zero, logStartOffset: nil,
      wasCleanShutdown: false, now: 0)
    #expect(try opened.abortedTransactions(from: .zero, to: Offset(9)).map(\.firstOffset) == [Offset(7)])
  }

  @Test(.enabled(if: home != nil, "set KAFKA_HOME to let kafka-dump-log.sh check our files"))
  func dumpLogHasNoComplaint() throws {
    let home = try #require(Self.home)
    let folder = try TemporaryFolder()
    let path = folder.path + "/events-0"
    var config = LogConfig()
    config.segmentBytes = 30_000
    let log = try openLog(PosixFileSystem(), config, at: path)
    for index in 0..<120 {
      try log.add(
        try makeBatch(
          3, key: "k", padding: 200, timestamp: start + Int64(index), producer: 4, epoch: 0,
          sequence: Int32(index * 3)), epoch: Int32(index / 50))
    }
    try log.add(try makeBatch(1, producer: 5, epoch: 0, sequence: 0, isTransactional: true))
    try log.add(
      try EndTransactionMarkerBatch.abort(producer: 5))
    try log.close(clean: true)
    #expect(log.segmentBaseOffsets.count > 2)
    let names = try FileManager.default.contentsOfDirectory(atPath: path)
    let files = names.filter { name in
      [".log", ".index", ".timeindex", ".txnindex", ".snapshot"].contains { name.hasSuffix($0) }
    }
    let process = Process()
    process.executableURL = URL(fileURLWithPath: home + "/bin/kafka-dump-log.sh")
    process.arguments = ["--deep-iteration", "--files", files.sorted().map { path + "/" + $0 }.joined(separator: ",")]
    let pipe = Pipe()
    process.standardOutput = pipe
    process.standardError = pipe
    try process.run()
    let text = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    process.waitUntilExit()
    #expect(process.terminationStatus == 0)
    for complaint in [
      "Found timestamp mismatch", "Found out of order", "Mismatches in", "corrupt", "Exception", "isvalid: false",
    ] {
      #expect(!text.contains(complaint), "\(text.suffix(2000))")
    }
    // The tool reports a gap after −1 for each segment that does not begin at 0, also in Apache Kafka's own logs.
    let gaps = text.split(separator: "\n").filter { $0.contains(" is followed by ") && !$0.hasPrefix("  -1 ") }
    #expect(gaps.isEmpty)
    #expect(text.components(separatedBy: "isvalid: true").count - 1 == 122)
    #expect(text.components(separatedBy: "| offset: ").count - 1 == 362)
  }
}
