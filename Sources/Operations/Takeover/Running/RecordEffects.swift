import ClusterQueries
import Primitives
import Records
import Wire

/// Carries out the effects that read records. It holds one response of each cluster in memory.
struct RecordEffects {
  let runner: ProcedureRunner

  private static let partitionsAtOnce = 128

  /// Reads from these offsets. It waits until the lowest partition has something, because a new leader's high watermark
  /// may be behind.
  private func fetch(_ positions: [TopicPartition: Int64], from side: Side) throws -> [TopicPartition: FetchedBatches] {
    try runner.insist(side) { cluster in
      let pieces = try cluster.logs.fetch(positions)
      for (place, piece) in pieces where piece.end == nil {
        throw QueryError(.refused, "\(place) has a damaged batch after offset \(positions[place] ?? 0)")
      }
      if let (place, offset) = positions.min(by: { $0.key < $1.key }), pieces[place]?.end ?? 0 <= offset {
        throw QueryError(.passing, "\(place) has no committed record at offset \(offset)")
      }
      return pieces
    }
  }

  func compare(_ ranges: [TopicPartition: Range<Int64>], compacted: Set<String>) throws -> [TopicPartition:
    ContentComparison]
  {
    var all: [TopicPartition: ContentComparison] = [:]
    for (place, range) in ranges { all[place] = ContentComparison(range, isCompacted: compacted.contains(place.topic)) }
    let total = ranges.values.reduce(0) { $0 + Double($1.count) }
    var done = 0.0
    for portion in ranges.keys.sorted().portions(of: Self.partitionsAtOnce) {
      while case let open = portion.filter({ all[$0]?.isDone == false }), let first = open.first {
        runner.workstation.show(progress: "Comparing records: \(Int(min(99, 100 * done / total))) %, now \(first)")
        let positions = Dictionary(open.map { ($0, all[$0]?.next ?? 0) }) { $1 }
        let ours = try fetch(positions, from: .here)
        let theirs = try fetch(positions, from: .source)
        for (place, before) in positions {
          guard let here = ours[place], let source = theirs[place] else { continue }
          do { try all[place]?.take(here: here, source: source) } catch {
            throw TakeoverError(.refused, "\(place) has a damaged batch after offset \(before): \(error)")
          }
          done += Double((all[place]?.next ?? before) - before)
        }
      }
    }
    return all
  }

  /// Reads this cluster's batches that have an offset in the range.
  private func read(
    _ range: Range<Int64>, of place: TopicPartition, doing work: String, _ visit: (FetchedBatches.Batch) throws -> Void
  ) throws {
    var next = range.lowerBound
    while next < range.upperBound, let piece = try fetch([place: next], from: .here)[place] {
      runner.workstation.show(progress: "\(work) \(place): offset \(next) of \(range.upperBound)")
      try piece.withBatches { batches in
        for batch in batches where batch.header.baseOffset.rawValue < range.upperBound { try visit(batch) }
      }
      next = piece.end ?? range.upperBound
    }
  }

  // MARK: saving

  /// Saves this cluster's records at these offsets durably. Returns the number of records and commits.
  func save(_ ranges: [TopicPartition: Range<Int64>]) throws -> Int {
    var count = 0
    for (place, range) in ranges.sorted(by: { $0.key < $1.key }) where !range.isEmpty {
      if flaw("a rejoin discards without saving") { break }
      var earlier = try beginnings(ofCommitsIn: range, of: place)
      if flaw("a commit is saved without its records") { earlier = [:] }
      try read((earlier.values.min() ?? range.lowerBound)..<range.upperBound, of: place, doing: "Saving") { batch in
        let first = earlier[batch.header.producerID] ?? range.lowerBound
        if batch.header.nextOffset.rawValue > first {
          count += try runner.workstation.save(batch: batch.bytes, of: place, from: first)
        }
      }
    }
    try runner.workstation.finishSaving()
    return count
  }

  /// The first offsets of transactions that begin before the range and commit in it. The other cluster has their first
  /// records, but has aborted them.
  private func beginnings(ofCommitsIn range: Range<Int64>, of place: TopicPartition) throws -> [ProducerID: Int64] {
    var commits: [ProducerID: Bool] = [:]
    try read(range, of: place, doing: "Reading") { batch in
      if batch.header.isControl, commits[batch.header.producerID] == nil {
        commits[batch.header.producerID] = try EndTransactionMarker.read(batch: batch.bytes)?.isCommit
      }
    }
    guard commits.values.contains(true) else { return [:] }
    var firsts: [ProducerID: Int64] = [:]
    try read(0..<range.lowerBound, of: place, doing: "Reading") { batch in
      let producer = batch.header.producerID
      guard commits[producer] == true else { return }
      firsts[producer] = batch.header.isControl ? nil : firsts[producer] ?? batch.header.baseOffset.rawValue
    }
    return firsts
  }
}
