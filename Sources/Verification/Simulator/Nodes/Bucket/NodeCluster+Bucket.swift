import Primitives
import Tiering

/// What the invariants see in a cluster's bucket.
extension NodeCluster {
  var layout: BucketLayout { BucketLayout(cluster: id) }

  func manifest(of id: TopicIDPartition) -> Manifest? {
    bucket?.objects[layout.manifest(of: id)].flatMap { try? Manifest($0.bytes, of: id) }
  }

  func batchesInBucket(of id: TopicIDPartition, in range: Range<Offset>) -> [StoredBatch] {
    (manifest(of: id)?.pieces(in: range) ?? []).flatMap { piece in
      let bytes = bucket?.objects[layout.key(of: piece, in: id)]?.bytes.prefix(piece.recordBytes) ?? []
      return StoredBatch.all(in: Array(bytes)).filter {
        range.contains($0.header.lastOffset) && $0.header.lastOffset < piece.end
      }
    }
  }
}
