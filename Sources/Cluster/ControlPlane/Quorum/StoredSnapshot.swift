import Consensus
import Machine
import Metadata
import Primitives

/// A complete snapshot of the metadata, which any thread can read.
///
/// `@unchecked` is safe: its file does not change any more.
package struct StoredSnapshot: @unchecked Sendable {
  let id: SnapshotID
  let path: String
  let files: any FileSystem

  /// The metadata at the end of the snapshot.
  package func read() -> Result<MetadataImage, RaftLogError> {
    do throws(RaftLogError) {
      var image = MetadataImage()
      for record in try MetadataSnapshot.decode(try content()) {
        do throws(MetadataError) { try image.apply(record, at: id.offset - 1) } catch {
          throw RaftLogError.corrupt("the snapshot that ends at \(id.offset) cannot be applied: \(error)")
        }
      }
      return .success(image)
    } catch { return .failure(error) }
  }

  package func content() throws(RaftLogError) -> [UInt8] {
    do throws(FileError) { return try files.contents(of: path, limit: 1 << 30) } catch { throw .storage("\(error)") }
  }
}
