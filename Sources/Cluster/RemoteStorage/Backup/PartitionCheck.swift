import Machine
import Primitives
import Tiering

/// Finds the sound pieces of one partition, and copies them if the new cluster has another place in a bucket.
struct PartitionCheck {
  struct Result {
    /// It names only sound pieces.
    var manifest: Manifest
    var lost: [Range<Offset>] = []
    /// The keys of the objects that are missing or damaged.
    var badObjects: [String] = []
  }

  let partition: CatalogPartition
  let source: BucketTool
  /// Nil if the objects stay where they are.
  let copy: BucketTool?
  /// Whether records that stay in the bucket are read, too. Otherwise only their indexes and tags are.
  let readsAll: Bool
  let progress: Progress

  private var id: TopicIDPartition { partition.id }

  /// - Parameters:
  ///   - stored: nil if the manifest is missing or damaged.
  ///   - reported: the offsets that the backup is known to have had.
  func run(_ stored: Manifest?, reported: Range<Offset>?) throws -> Result {
    var result: Result
    do throws(ObjectFailure) {
      if let stored, let rebuilt = try replacement(of: stored, reported) {
        result = rebuilt
      } else if let stored {
        result = try securePieces(of: stored)
      } else {
        result = try rebuild(reported)
      }
    } catch {
      if error.isRefusal { throw RestoreRefusal.refusedByStore(partition.name, reason: error.description) }
      throw error
    }
    let known = max(result.manifest.end, result.lost.last?.upperBound ?? .zero)
    if let end = reported?.upperBound, end > known {
      result.lost.append(known..<end)
      result.manifest.doubtLeftovers()
      if result.badObjects.isEmpty { result.badObjects = [source.layout.manifest(of: id)] }
      if result.manifest.pieces.isEmpty { result.manifest.advanceStart(to: end) }
    }
    return result
  }

  /// What replaces a manifest that is older than the reports. Nil unless the pieces have all reported records.
  private func replacement(of stored: Manifest, _ reported: Range<Offset>?) throws(ObjectFailure) -> Result? {
    // A manifest that was cut is shorter, but not older.
    guard let reported, stored.end < reported.upperBound, stored.setAside.isEmpty else { return nil }
    let result = try rebuild(max(stored.start, reported.lowerBound)..<reported.upperBound)
    return result.lost.isEmpty && result.manifest.end >= reported.upperBound ? result : nil
  }

  /// Makes a lost manifest again. A partition without records has none.
  private func rebuild(_ reported: Range<Offset>?) throws(ObjectFailure) -> Result {
    let folder = source.layout.folder(of: id)
    let names = try source.tags(in: folder).keys.sorted()
    var found: [FoundPiece] = []
    // Beside the pieces of another history, only the manifest knew which ones are ours.
    let hasOneHistory = !names.contains { $0.hasPrefix(Manifest.abandonedPrefix) }
    for name in names where hasOneHistory {
      guard let object = try source.get(folder + name) else { continue }
      if let piece = FoundPiece(named: name, object, now: source.bench.now()) { found.append(piece) }
      progress.add(bytes: object.bytes.count)
    }
    let manifest = Manifest(id, rebuiltFrom: found, reported: reported)
    var result = try securePieces(of: manifest)
    result.lost = (result.lost + manifest.gaps).sorted { $0.lowerBound < $1.lowerBound }
    if !manifest.pieces.isEmpty { result.badObjects.append(source.layout.manifest(of: id)) }
    return result
  }

  private func securePieces(of first: Manifest) throws(ObjectFailure) -> Result {
    // An interrupted restore may have copied some. An object is written whole or not at all.
    var copied: [String: String] = [:]
    if let copy, !first.pieces.isEmpty { copied = try copy.tags(in: copy.layout.folder(of: id)) }
    var tags: [UInt64: String] = [:]
    var manifest = first
    while true {
      for piece in manifest.pieces where tags[piece.number] == nil {
        if let tag = copied[piece.name] { tags[piece.number] = tag } else { tags[piece.number] = try secure(piece) }
        progress.add(bytes: piece.recordBytes)
      }
      let bad = manifest.pieces.filter { tags[$0.number] == nil }
      // A cluster that still runs replaces pieces.
      if !bad.isEmpty, let newer = try source.manifest(of: id), newer != manifest {
        manifest = newer
        continue
      }
      var result = Result(manifest: manifest)
      result.lost = bad.map { min(max($0.base, manifest.start), $0.end)..<$0.end }
      result.badObjects = bad.map { source.layout.key(of: $0, in: id) }
      result.manifest.keep(withTags: tags, keepsAside: copy == nil)
      return result
    }
  }

  /// The tag of the piece's object in the new cluster. Nil if the piece is missing or damaged.
  private func secure(_ piece: Piece) throws(ObjectFailure) -> String? {
    let key = source.layout.key(of: piece, in: id)
    do throws(ObjectFailure) {
      if partition.staysInBucket, copy == nil, !readsAll {
        let index = try source.perform(.get(key, range: piece.indexRange))
        _ = try PieceIndex(index.bytes, of: piece)
        if piece.has(tag: index.tag) { return index.tag }
      }
      let object = try source.perform(.get(key))
      _ = try piece.check(object.bytes)
      guard let copy else { return object.tag }
      return try copy.perform(.put(copy.layout.key(of: piece, in: id), object.bytes)).tag
    } catch {
      guard error.isLasting else { throw error }
      return nil
    }
  }
}
