import Consensus
import JSON
import Machine
import Primitives
import Records

/// `quorum-state` exists, but cannot be read.
package struct QuorumStateError: Error, CustomStringConvertible, Sendable {
  package let description: String
  init(_ description: String) { self.description = description }
}

/// `quorum-state`: this node's epoch and vote, in Kafka's JSON format (`QuorumStateData` version 0, static voters).
///
/// Nothing else contains this data, and a node that forgets its vote could vote twice. So if the file is damaged, the
/// node counts as incomplete (``QuorumState/isIncomplete``).
package struct QuorumStateFile {
  let path: String
  let files: any FileSystem
  let voters: [BrokerID]
  /// Empty if it is unknown, or if it would need escapes in JSON.
  private let clusterID: String

  package init(path: String, files: any FileSystem, voters: [BrokerID], clusterID: String = "") {
    self.path = path
    self.files = files
    self.voters = voters
    let isPlain = clusterID.utf8.allSatisfy { (33...126).contains($0) && $0 != 34 && $0 != 92 }
    self.clusterID = isPlain ? clusterID : ""
  }

  package var exists: Bool { files.exists(path) }

  /// The stored state. It is marked as incomplete if the file is damaged. Nil if there is no file yet.
  package func read() throws(QuorumStateError) -> QuorumState? {
    guard files.exists(path) else { return nil }
    let content: [UInt8]?
    do { content = try files.contents(of: path, upTo: 1 << 20) } catch {
      throw QuorumStateError("\(path) cannot be read. Check the disk and the file's permissions")
    }
    // A file that is far too long is damaged.
    let text = String(decoding: content ?? [], as: UTF8.self)
    // Apache Kafka's file has no checksum.
    guard let json = try? JSON(parsing: text), json["checksum"]?.integer == nil || Self.isSealed(json, text),
      json["data_version"]?.integer != nil,
      let epoch = json["leaderEpoch"]?.integer.flatMap({ Int32(exactly: $0) }), epoch >= 0,
      let leader = json["leaderId"]?.integer.flatMap({ Int32(exactly: $0) }),
      let voted = json["votedId"]?.integer.flatMap({ Int32(exactly: $0) })
    else { return QuorumState(isIncomplete: true) }
    return QuorumState(
      epoch: LeaderEpoch(epoch), leaderID: leader >= 0 ? BrokerID(leader) : nil,
      votedFor: voted >= 0 ? ReplicaKey(id: BrokerID(voted)) : nil, isIncomplete: json["incomplete"]?.bool == true)
  }

  /// The newest epoch that a record of the log can have: an epoch is stored before its first record is written. Nil if
  /// the file is missing or damaged.
  package func newestEpoch() throws(QuorumStateError) -> LeaderEpoch? {
    guard let state = try read(), !state.isIncomplete else { return nil }
    // A single voter needs no votes, so it may end before it has stored its new epoch.
    return voters.count > 1 ? state.epoch : state.epoch.next
  }

  /// Throws if the node took part in a quorum of other voters than the settings name. If an entry of that list was
  /// lost, this node could otherwise elect a controller without the rest. Apache Kafka refuses this, too. Call it only
  /// if the log names no voters.
  package func checkVoters(of node: BrokerID = .none, hasRecords: Bool = false) throws(QuorumStateError) {
    let state = try read() ?? QuorumState(isIncomplete: true)
    let known = storedVoters.map(\.rawValue).sorted()
    let wanted = voters.map(\.rawValue).sorted()
    guard !known.isEmpty, known != wanted, !wanted.isEmpty || known.contains(node.rawValue) else { return }
    if state.isIncomplete {
      // A new node's settings may still be corrected. An incomplete voter compares its log with all configured voters
      // before it votes, so only a dropped entry does harm.
      guard hasRecords || state.epoch > .zero, voters.contains(node), !Set(known).isSubset(of: wanted) else { return }
    }
    throw QuorumStateError(
      "The cluster was created with the voters \(known), but controller.quorum.voters has \(wanted). Correct the "
        + "setting. To change the voters, start the cluster and use `streamsocial voters`")
  }

  /// Stores the configured voters in a second file, so that the check survives the loss of this one. Call it after
  /// the check.
  package func backUpVoters() throws(FileError) {
    let text = "{\(Self.field(of: voters))"
    let sealed = "\(text)\(Self.checksumField)\(Self.checksum(of: text))}"
    guard voters.count > 1 || files.exists(votersPath), self.text(at: votersPath) != sealed else { return }
    try files.replace(votersPath, with: Array(sealed.utf8), durable: true)
  }

  private var votersPath: String { path + ".voters" }

  private static func field(of voters: [BrokerID]) -> String {
    let names = voters.map { "{\"voterId\":\($0)}" }.joined(separator: ",")
    return "\"currentVoters\":[\(names)]"
  }

  /// Empty if both files are missing or damaged. Apache Kafka's file has no checksum, and is never incomplete.
  private var storedVoters: [BrokerID] {
    let isUsable = sound(at: path) != nil || (try? read())?.isIncomplete == false
    let rows = (isUsable ? json(at: path) : sound(at: votersPath))?["currentVoters"]?.array ?? []
    return rows.compactMap { $0["voterId"]?.integer }.map { BrokerID(Int32(clamping: $0)) }
  }

  /// Throws if the metadata belongs to another cluster. `meta.properties` may be missing, and records of another
  /// cluster must not replace those of this one.
  package func checkCluster() throws(QuorumStateError) {
    guard let owner = sound(at: path)?["clusterId"]?.string else { return }
    guard !owner.isEmpty, !clusterID.isEmpty, owner != clusterID else { return }
    throw QuorumStateError(
      "\(path) belongs to cluster \(owner), not to \(clusterID). Correct cluster.id, or set log.dirs to this node's "
        + "own folder or to an empty one")
  }

  /// Whether the metadata was copied since the file was written, for example from a backup. Then it may lack votes and
  /// records that others rely on, although nothing in it is damaged.
  package var isCopy: Bool {
    guard let json = sound(at: path) else { return false }
    if let written = json["born"]?.integer.map({ Int64($0) }), let birth = files.birth(of: path) {
      if birth == written { return false }
      if birth.subtracting(clamping: written).magnitude > Self.inexactness { return true }
      // A copy made right after a shutdown is as close as that, but has other inode numbers.
    }
    guard let place, let written = json["place"]?.string else { return false }
    return written != place
  }

  /// Whether the file proves that it was written in this place. Apache Kafka's file and a damaged one do not.
  package var isOriginal: Bool { sound(at: path) != nil && !isCopy }

  /// Whether Apache Kafka was the last to write the file.
  package var isApacheKafkas: Bool { json(at: path).map { $0["checksum"]?.integer == nil } ?? false }

  /// In nanoseconds. CephFS first reports its client's time of creation, and later its server's.
  private static let inexactness: UInt64 = 100_000_000

  /// Writes the file again if it can say when it was created. So a backup that is restored over existing files counts
  /// as a copy, too, unless it was made since the last start.
  package func renew() throws {
    guard files.birth(of: path) != nil, let state = try read(), !state.isIncomplete else { return }
    try write(state)
  }

  /// Our own field, for a missing or inconclusive creation time: the inode numbers of the metadata's folder and of a
  /// file in it that is never replaced. A restored backup may get the same numbers. Nil if the disk has none.
  private var place: String? {
    let folder = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    guard let number = files.serial(of: folder) else { return nil }
    return "\(number)-\(files.serial(of: folder + "/partition.metadata") ?? 0)"
  }

  private func text(at path: String) -> String? {
    (try? files.contents(of: path, limit: 1 << 20)).map { String(decoding: $0, as: UTF8.self) }
  }

  private func json(at path: String) -> JSON? { text(at: path).flatMap { try? JSON(parsing: $0) } }

  /// The file's content if it exists and its checksum is right.
  private func sound(at path: String) -> JSON? {
    guard let text = text(at: path), let json = try? JSON(parsing: text), Self.isSealed(json, text) else { return nil }
    return json
  }

  /// Records durably that this node may lack votes or records that others rely on. Call this before the loss happens,
  /// for example before a damaged metadata log is truncated. The quorum removes the mark once the node has copied
  /// everything again.
  package func markIncomplete() throws(FileError) {
    var state = QuorumState()
    if let known = try? read() { state = known }
    state.isIncomplete = true
    // An earlier vote says nothing about what the node has now.
    state.votedFor = nil
    // The configured voters may not have been checked yet.
    let stored = storedVoters
    try write(state, voters: stored.isEmpty ? voters : stored)
  }

  /// The state is durable when this returns.
  package func write(_ state: QuorumState) throws(FileError) { try write(state, voters: voters) }

  private func write(_ state: QuorumState, voters: [BrokerID]) throws(FileError) {
    // Apache Kafka ignores these two fields of our own.
    let own = (state.isIncomplete ? ",\"incomplete\":true" : "") + (place.map { ",\"place\":\"\($0)\"" } ?? "")
    let text =
      "{\"clusterId\":\"\(clusterID)\",\"leaderId\":\(state.leaderID?.rawValue ?? -1),\"leaderEpoch\":\(state.epoch),"
      + "\"votedId\":\(state.votedFor?.id.rawValue ?? -1),\"appliedOffset\":0,\(Self.field(of: voters)),"
      + "\"data_version\":0\(own)"
    try files.replace(path, durable: true) { file in
      // Our own field: when this very file was created. A copy of it is a new file.
      let all = text + (files.birth(of: file).map { ",\"born\":\($0)" } ?? "")
      return Array("\(all)\(Self.checksumField)\(Self.checksum(of: all))}".utf8)
    }
  }

  private static let checksumField = ",\"checksum\":"

  /// The checksum of everything before the checksum field.
  private static func checksum(of text: String) -> Int64 {
    let end = text.firstRange(of: checksumField)?.lowerBound ?? text.endIndex
    return Int64(Array(text[..<end].utf8).withUnsafeBytes { CRC32C.checksum($0) })
  }

  private static func isSealed(_ json: JSON, _ text: String) -> Bool {
    json["checksum"]?.integer == Int(checksum(of: text))
  }
}
