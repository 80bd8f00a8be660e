import CommitLog
import Machine
import Primitives
import Records

/// A sound piece whose manifest is lost, as its name and its object describe it.
package struct FoundPiece: Sendable {
  package let piece: Piece
  fileprivate var epochs = EpochCache()

  /// Nil unless the object is a sound piece.
  package init?(named name: String, _ object: ObjectAnswer, now: Int64) {
    guard var piece = Piece(strayNamed: name) else { return nil }
    piece.writtenAt = now
    var epochs = EpochCache()
    // The index begins where the batches end.
    object.bytes.withUnsafeBytes { all in
      _ = Block.walk(all, within: piece.base..<Offset(.max)) { header, batch in
        piece.recordBytes += batch.count
        piece.maxTimestamp = max(piece.maxTimestamp, header.maxTimestamp)
        if epochs.latest != header.leaderEpoch { epochs.assign(header.leaderEpoch, startOffset: header.baseOffset) }
      }
    }
    piece.indexBytes = object.bytes.count - piece.recordBytes
    piece.indexChecksum = PieceIndex.checksum(Array(object.bytes[piece.indexRange]))
    guard let index = try? piece.check(object.bytes), index.end > piece.base else { return nil }
    piece.end = index.end
    piece.note(tag: object.tag)
    self.piece = piece
    self.epochs = epochs
  }
}

extension Manifest {
  /// Makes a lost manifest again. A folder may also have pieces that were replaced or given up. So at each offset the
  /// latest leader's longest piece wins, and none is taken that lies outside of the reported offsets.
  package init(_ id: TopicIDPartition, rebuiltFrom found: [FoundPiece], reported: Range<Offset>?) {
    self.init(id, start: reported?.lowerBound ?? found.map(\.piece.base).min() ?? .zero)
    let first = start
    let candidates = found.filter { reported?.overlaps($0.piece.base..<$0.piece.end) ?? true }.sorted { a, b in
      (max(a.piece.base, first), b.piece.writer, b.piece.end) < (max(b.piece.base, first), a.piece.writer, a.piece.end)
    }
    for candidate in candidates where pieces.isEmpty || candidate.piece.base >= end {
      // Epochs only rise within one history.
      if let next = candidate.epochs.entries.first, let last = epochs.latest, next.epoch < last { continue }
      for entry in candidate.epochs.entries where entry.epoch != epochs.latest {
        epochs.assign(entry.epoch, startOffset: entry.startOffset)
      }
      pieces.append(candidate.piece)
      end = candidate.piece.end
    }
    writer = found.map(\.piece.writer).max() ?? .none
  }

  /// The offsets that no piece has, because a restore has gone on without them.
  package var gaps: [Range<Offset>] {
    zip([start] + pieces.map(\.end), pieces.map(\.base)).filter { $0 < $1 }.map { $0..<$1 }
  }
}
