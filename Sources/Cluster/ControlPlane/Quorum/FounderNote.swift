import Consensus
import Machine
import Primitives

/// What a single initial voter writes outside `log.dirs` once other nodes have joined. With an empty disk it then knows
/// that its cluster exists, even if no other node can reach it.
package struct FounderNote: Equatable, Sendable {
  package let clusterID: String
  let voters: [QuorumVoter]

  private static let heading = """
    # The cluster of this node has grown. While this file exists, the node founds no cluster on an empty disk.
    # Delete it only to begin a new cluster.

    """

  init(clusterID: String, voters: [QuorumVoter]) { (self.clusterID, self.voters) = (clusterID, voters) }

  /// Nil if there is no such file.
  package init?(at path: String?, _ files: any FileSystem, listener: String = "") throws(FileError) {
    guard let path, files.exists(path) else { return nil }
    let lines = String(decoding: try files.contents(of: path), as: UTF8.self).split(whereSeparator: \.isNewline)
    let rows = lines.map { $0.split(separator: " ").map(String.init) }
    guard let id = rows.first(where: { $0.count == 2 && $0[0] == "cluster" })?[1] else { return nil }
    clusterID = id
    voters = rows.compactMap { words in
      guard words.count == 4, words[0] == "voter", let id = Int32(words[1]), id >= 0, let port = UInt16(words[3]) else {
        return nil
      }
      return QuorumVoter(id: BrokerID(id), host: words[2], port: port, listener: listener)
    }
  }

  var bytes: [UInt8] {
    let lines = ["cluster \(clusterID)"] + voters.map { "voter \($0.id) \($0.host) \($0.port)" }
    return Array((Self.heading + lines.joined(separator: "\n") + "\n").utf8)
  }
}

/// Keeps a `FounderNote` up to date.
package final class FounderNoteFile {
  let path: String
  /// What the file has, or should have if it cannot be written.
  private(set) var note: FounderNote?
  private let files: any FileSystem

  package init(path: String, _ files: any FileSystem, listener: String) throws(FileError) {
    self.path = path
    self.files = files
    note = try FounderNote(at: path, files, listener: listener)
  }

  func store(_ new: FounderNote, _ log: Logger) {
    guard new.bytes != note?.bytes else { return }
    note = new
    do throws(FileError) { try files.replace(path, with: new.bytes, durable: true) } catch {
      log.warn(
        "cannot note that the cluster has grown, so this node could found a second one on an empty disk",
        "reason=\"\(error)\" next=\"set cluster.id, and list all controllers in controller.quorum.bootstrap.servers\"")
    }
  }
}
