import Database
import Libc
import PosixFiles
import Sinks

/// A file with the offsets that the timeline had reached before its files were replaced by older ones. Reads fail until
/// it has reached them again, because it lacks blocks and deletions that were in effect.
package struct TimelineFloor: Sendable {
  package typealias Offsets = [PartitionName: Int64]

  private let folder: SinkDirectory
  private let path: String

  /// Readers enforce only the file with the default name.
  package init(in directory: String, name: String = "timeline-floor") {
    folder = SinkDirectory(directory, .timeline)
    path = "\(directory)/\(name)"
  }

  /// Empty if there is no floor. Throws if the file is unreadable or corrupt.
  package func stored() throws(DatabaseError) -> Offsets {
    let bytes: [UInt8]
    do { bytes = try PosixFileSystem().contents(of: path) } catch {
      if error.code == ENOENT { return [:] }
      throw .unreadable(path, reason: errorText(error.code))
    }
    let corrupt = DatabaseError.unreadable(path, reason: "it is corrupt. Restart the timeline consumer")
    var offsets: Offsets = [:]
    for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
      let words: [Substring] = line.split(separator: " ")
      guard words.count == 2, let partition = Int32(words[0]), let offset = Int64(words[1]) else { throw corrupt }
      offsets[PartitionName(.userActions, partition)] = offset
    }
    if offsets.isEmpty { throw corrupt }
    return offsets
  }

  /// Empty offsets remove the floor.
  package func store(_ offsets: Offsets) throws(DatabaseError) {
    guard !offsets.isEmpty else { return remove() }
    let text: String = offsets.map { "\($0.key.partition) \($0.value)\n" }.joined()
    do { try PosixFileSystem().replace(path, with: Array(text.utf8), durable: true) } catch {
      throw .unreadable(path, reason: errorText(error.code))
    }
  }

  /// The offsets that the timeline's files have not reached.
  package func unreached(of offsets: Offsets) throws(DatabaseError) -> Offsets {
    let positions: Offsets = try positions { offsets[$0] != nil }
    return offsets.filter { positions[$0.key] ?? .max < $0.value }
  }

  /// The offsets of the files that readers use. It needs no migration of their tables.
  package func positions(where isWanted: (PartitionName) -> Bool) throws(DatabaseError) -> Offsets {
    var result: Offsets = [:]
    for (partition, generations) in try folder.generations() where isWanted(partition) {
      for generation in generations {
        // `TimelineRequirement` covers missing and corrupt files.
        guard let file = try? ResultFile(folder, partition, generation: generation) else { continue }
        result[partition] = (try? Cursor.read(file.connection))?.next
        break
      }
    }
    return result
  }

  /// Throws if the timeline is below the floor, and otherwise removes it.
  func check() throws(DatabaseError) {
    let floor: Offsets = try stored()
    if floor.isEmpty { return }
    guard try unreached(of: floor).isEmpty else {
      let message = "the files are older than the log. Reads resume when the timeline consumer has caught up"
      throw DatabaseError(code: 1, message: message, context: folder.path)
    }
    remove()
  }

  private func remove() { unlink(path) }
}
