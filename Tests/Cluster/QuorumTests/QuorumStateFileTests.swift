import Consensus
import Foundation
import PosixFiles
import Primitives
import Quorum
import SimulatedMachine
import Testing

/// Goal: a voter never uses a damaged epoch or vote. Method: flips each bit of the file, truncates it to each length,
/// and appends zeros. The voter must read the written state, or count as incomplete.
@Test(arguments: [false, true]) func aDamagedVoteIsNoVote(isIncomplete: Bool) throws {
  let files = MemoryFileSystem()
  let file = QuorumStateFile(path: "quorum-state", files: files, voters: [BrokerID(1), BrokerID(2), BrokerID(3)])
  let state = QuorumState(
    epoch: LeaderEpoch(41), leaderID: nil, votedFor: ReplicaKey(id: BrokerID(2)), isIncomplete: isIncomplete)
  try file.write(state)
  #expect(try file.read() == state)
  let bytes = try files.contents(of: "quorum-state")
  func expectNoHarm(_ what: String) throws {
    let read = try #require(try file.read())
    #expect(read == state || read.isIncomplete, "\(what)")
  }
  for position in bytes.indices {
    for bit in 0..<8 {
      files.flipBit(of: "quorum-state", at: position, bit: bit)
      try expectNoHarm("byte \(position), bit \(bit)")
      files.flipBit(of: "quorum-state", at: position, bit: bit)
    }
  }
  for size in 0..<bytes.count - 1 {
    try files.replace("quorum-state", with: Array(bytes[..<size]), durable: true)
    try expectNoHarm("cut to \(size)")
  }
  for zeros in [1, 4096, 2 << 20] {
    try files.replace("quorum-state", with: bytes + [UInt8](repeating: 0, count: zeros), durable: true)
    try expectNoHarm("with \(zeros) zeros")
  }
}

/// Goal: a node whose list of voters has lost an entry makes no quorum of its own. Method: compare different lists with
/// the stored one.
@Test func aNodeKeepsItsVoters() throws {
  let files = MemoryFileSystem()
  func file(_ ids: [Int32]) -> QuorumStateFile {
    QuorumStateFile(path: "quorum-state", files: files, voters: ids.map { BrokerID($0) })
  }
  try file([1]).checkVoters()
  // This node has not taken part yet, so its settings may still be corrected.
  try file([1]).write(QuorumState(isIncomplete: true))
  try file([1, 2, 3]).checkVoters()
  try file([1, 2, 3]).write(QuorumState(epoch: LeaderEpoch(4)))
  try file([3, 1, 2]).checkVoters()
  for ids: [Int32] in [[1], [1, 2], [1, 2, 4], [1, 2, 3, 4]] {
    #expect(throws: QuorumStateError.self) { try file(ids).checkVoters() }
  }
  try file([1]).markIncomplete()
  #expect(throws: QuorumStateError.self) { try file([1]).checkVoters(of: BrokerID(1)) }
  for ids: [Int32] in [[], [1, 2, 3]] { try file(ids).checkVoters(of: BrokerID(1)) }
}

/// Goal: a node never uses the metadata of another cluster. Method: only `quorum-state` says whose it is.
@Test func metadataBelongsToItsCluster() throws {
  let files = MemoryFileSystem()
  func file(of cluster: String) -> QuorumStateFile {
    QuorumStateFile(path: "quorum-state", files: files, voters: [BrokerID(1)], clusterID: cluster)
  }
  try file(of: "ours").checkCluster()
  // Apache Kafka and older versions do not write the cluster's id.
  try file(of: "").write(QuorumState(epoch: LeaderEpoch(4)))
  try file(of: "ours").checkCluster()
  for isIncomplete in [false, true] {
    try file(of: "theirs").write(QuorumState(epoch: LeaderEpoch(4), isIncomplete: isIncomplete))
    try file(of: "theirs").checkCluster()
    #expect(throws: QuorumStateError.self) { try file(of: "ours").checkCluster() }
  }
}

/// Goal: a voter does not trust metadata from a backup, because it may lack votes and records. Method: a folder is
/// copied on a real disk, and an older copy of the file is written over a newer one. If the folder is only renamed, it
/// is still the same.
@Test func metadataFromABackupIsACopy() throws {
  let root = FileManager.default.temporaryDirectory.appending(path: "backup-\(UUID().uuidString)").path
  defer { try? FileManager.default.removeItem(atPath: root) }
  let files = PosixFileSystem()
  func file(in folder: String) -> QuorumStateFile {
    QuorumStateFile(path: "\(root)/\(folder)/quorum-state", files: files, voters: [BrokerID(1)])
  }
  /// A file that is created within 0.1 s of the other one may be the same.
  func waitForNewerFiles(than path: String) throws {
    guard let birth = files.birth(of: path) else { return }
    let probe = "\(root)/probe"
    repeat {
      if files.exists(probe) { try files.unlink(probe) }
      _ = try files.open(probe, create: true)
    } while (files.birth(of: probe) ?? .max) <= birth + 100_000_000
  }
  try files.makeDirectory(root)
  try files.makeDirectory("\(root)/first")
  try file(in: "first").write(QuorumState(epoch: LeaderEpoch(4)))
  try waitForNewerFiles(than: "\(root)/first/quorum-state")
  try FileManager.default.copyItem(atPath: "\(root)/first", toPath: "\(root)/backup")
  try files.rename("\(root)/first", to: "\(root)/second")
  #expect(!file(in: "second").isCopy)
  #expect(file(in: "backup").isCopy)
  try file(in: "backup").markIncomplete()
  #expect(!file(in: "backup").isCopy)
  #expect(try file(in: "backup").read()?.isIncomplete == true)

  let path = "\(root)/second/quorum-state"
  let old = try files.contents(of: path)
  try waitForNewerFiles(than: path)
  try file(in: "second").renew()
  #expect(try !file(in: "second").isCopy && file(in: "second").read() == QuorumState(epoch: LeaderEpoch(4)))
  try files.open(path, create: false).write(bytes: old, at: 0)
  #expect(file(in: "second").isCopy == (files.birth(of: path) != nil))
}

/// Goal: `down && cp -a` makes a copy within the tolerance for creation times, and that copy must be recognized.
@Test func aCopyRightAfterTheLastWriteIsACopy() throws {
  let root = FileManager.default.temporaryDirectory.appending(path: "backup-\(UUID().uuidString)").path
  defer { try? FileManager.default.removeItem(atPath: root) }
  let files = PosixFileSystem()
  let original = QuorumStateFile(path: "\(root)/data/quorum-state", files: files, voters: [BrokerID(1)])
  let copy = QuorumStateFile(path: "\(root)/backup/quorum-state", files: files, voters: [BrokerID(1)])
  try files.makeDirectories("\(root)/data")
  try original.write(QuorumState(epoch: LeaderEpoch(4)))
  let birth = files.birth(of: "\(root)/data/quorum-state")
  // Creation times advance only with the kernel's tick.
  repeat {
    try? FileManager.default.removeItem(atPath: "\(root)/backup")
    try FileManager.default.copyItem(atPath: "\(root)/data", toPath: "\(root)/backup")
  } while birth != nil && files.birth(of: "\(root)/backup/quorum-state") == birth
  #expect(copy.isCopy && !original.isCopy)
}

/// Goal: a node knows that Apache Kafka has used its directory, and keeps the vote that it stored.
@Test func apacheKafkasFileIsRecognized() throws {
  let files = MemoryFileSystem()
  let file = QuorumStateFile(path: "quorum-state", files: files, voters: [BrokerID(1)])
  let text = """
    {"clusterId": "", "leaderId": -1, "leaderEpoch": 7, "votedId": 2, "appliedOffset": 0,
     "currentVoters": [{"voterId": 1}, {"voterId": 2}], "data_version": 0}
    """
  try files.replace("quorum-state", with: Array(text.utf8), durable: true)
  let state = QuorumState(epoch: LeaderEpoch(7), leaderID: nil, votedFor: ReplicaKey(id: BrokerID(2)))
  #expect(try file.read() == state && file.isApacheKafkas)
  #expect(throws: QuorumStateError.self) { try file.checkVoters() }
  try file.write(state)
  #expect(!file.isApacheKafkas)
}
