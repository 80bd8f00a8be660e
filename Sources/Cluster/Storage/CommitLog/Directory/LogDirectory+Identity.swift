import Machine
import Primitives
import Records

/// The owner of a log directory, in `meta.properties`.
extension LogDirectory {
  static let metaFile = "meta.properties"
  /// A copy, because a damaged file must not destroy the directory's identity.
  static let metaCopy = "meta.properties.copy"

  /// Reads `meta.properties`, or its copy if the file is damaged or missing. Nil if neither exists.
  ///
  /// - Throws: ``LogError/malformedFile(path:reason:)`` if neither can be used.
  public func properties() throws(LogError) -> Properties? {
    do throws(LogError) {
      if let found = try properties(in: Self.metaFile) { return found }
    } catch {
      guard case .malformedFile = error, let copy = try? properties(in: Self.metaCopy) else { throw error }
      return copy
    }
    return try? properties(in: Self.metaCopy)
  }

  private func properties(in name: String) throws(LogError) -> Properties? {
    guard let text = try text(name) else { return nil }
    let values = Self.entries(of: text)
    func malformed(_ reason: String) -> LogError { .malformedFile(path: path + "/" + name, reason: reason) }
    let isGuarded = name == Self.metaCopy && values["version"] == Self.versionWithJournal
    guard values["version"] == "1" || isGuarded else { throw malformed("version is not 1") }
    guard let cluster = values["cluster.id"], !cluster.isEmpty else { throw malformed("cluster.id is missing") }
    guard let node = values["node.id"].flatMap({ Int32($0) }) else { throw malformed("node.id is missing") }
    guard let directory = values["directory.id"].flatMap({ UUID128($0) }) else {
      throw malformed("directory.id is missing")
    }
    let found = Properties(clusterID: cluster, nodeID: BrokerID(node), directoryID: directory)
    // Kafka's file has no checksum.
    if let line = text.split(whereSeparator: \.isNewline).first(where: { $0.hasPrefix(Self.checksumLabel) }),
      line.dropFirst(Self.checksumLabel.count) != found.checksum
    {
      throw malformed("the checksum is wrong")
    }
    return found
  }

  private static let checksumLabel = "#checksum="

  /// Kafka writes this file with escapes. Ours has a checksum and no escapes, so a damaged byte spoils only its line.
  private static func entries(of text: String) -> PropertiesFile {
    PropertiesFile(text.contains(checksumLabel) ? text.replacing("\\", with: "\\\\") : text)
  }

  /// Prepares a new directory for this cluster and node, or checks that an existing one belongs to them.
  ///
  /// - Parameter newDirectoryID: the id for a new directory.
  /// - Throws: ``LogError/refused(_:)`` with an explanation for the operator if it belongs to another cluster or node.
  public func open(
    clusterID: String, nodeID: BrokerID, newDirectoryID: UUID128
  ) throws(LogError) -> Properties {
    let folder = path
    if !fileSystem.exists(folder) { try io { () throws(FileError) in try fileSystem.makeDirectory(folder) } }
    try refuseForeign(clusterID: clusterID, nodeID: nodeID)
    var found: Properties?
    do throws(LogError) { found = try properties() } catch { guard case .malformedFile = error else { throw error } }
    if let known = found, known.clusterID != clusterID || known.nodeID != nodeID {
      found = try? properties(in: Self.metaCopy)
    }
    if found == nil { try removeLeftoversIfEmptied() }
    let identity = found ?? Properties(clusterID: clusterID, nodeID: nodeID, directoryID: newDirectoryID)
    let text = Self.text(of: identity)
    for name in [Self.metaFile, Self.metaCopy] where (try? properties(in: name)) != identity { try write(name, text) }
    return identity
  }

  package static let committedFile = ".metadata_committed"
  package static let lossFile = ".data_loss"
  package static let powerFile = ".power_watch"

  /// `rm -r DIRECTORY/*` leaves hidden files. They describe the removed logs, which may be those of another cluster.
  private func removeLeftoversIfEmptied() throws(LogError) {
    let names = [Self.committedFile, Self.lossFile, Self.powerFile, Self.bootFile, Self.timeFile]
    let leftovers = names.filter { fileSystem.exists(path + "/" + $0) }
    guard !leftovers.isEmpty, try partitions().allSatisfy({ $0.state != .live }) else { return }
    for name in leftovers { try removeFile(name) }
  }

  static func text(of identity: Properties) -> String {
    "\(checksumLabel)\(identity.checksum)\nnode.id=\(identity.nodeID)\ndirectory.id=\(identity.directoryID)\n"
      + "version=1\ncluster.id=\(identity.clusterID)\n"
  }

  /// Whether `name` may be our own name with one damaged character. If that became a line feed, the name is cut off
  /// there.
  private static func isDamaged(_ name: [UInt8], _ own: [UInt8]) -> Bool {
    let start = zip(name, own).prefix { $0 == $1 }.count
    let end = zip(name.reversed(), own.reversed()).prefix { $0 == $1 }.count
    return start == name.count || start + end >= own.count - 1
  }

  /// Throws if the directory belongs to another cluster or node. Accepts our own name if it is damaged.
  private func refuseForeign(clusterID: String, nodeID: BrokerID) throws(LogError) {
    let copy = try? properties(in: Self.metaCopy)
    guard let text = try text(Self.metaFile) else {
      // People delete the file that seems to be in their way. The data is still another node's.
      if let copy, copy.clusterID != clusterID { throw refusal("cluster \(copy.clusterID), not to \(clusterID)") }
      if let copy, copy.nodeID != nodeID { throw refusal("node \(copy.nodeID), not to node \(nodeID)") }
      return
    }
    // Only this one file is damaged, or was replaced by another node's.
    if let copy, copy.clusterID == clusterID, copy.nodeID == nodeID { return }
    let isSound = (try? properties(in: Self.metaFile)) != nil
    for entry in Self.entries(of: text).entries {
      if entry.key == "cluster.id", entry.value != Self.journalOwner {
        let name = entry.value
        if name != clusterID, isSound || !Self.isDamaged(Array(name.utf8), Array(clusterID.utf8)) {
          throw refusal("cluster \(name), not to \(clusterID)")
        }
      } else if entry.key == "node.id", let node = Int32(entry.value), BrokerID(node) != nodeID {
        throw refusal("node \(node), not to node \(nodeID)")
      }
    }
  }

  private func refusal(_ owner: String) -> LogError {
    .refused("\(path) belongs to \(owner). Set log.dirs to this node's own folder, or to an empty one")
  }
}

extension LogDirectory.Properties {
  fileprivate var checksum: String {
    let text = "\(clusterID)\n\(nodeID)\n\(directoryID)"
    return String(Array(text.utf8).withUnsafeBytes { CRC32C.checksum($0) }, radix: 16)
  }
}
