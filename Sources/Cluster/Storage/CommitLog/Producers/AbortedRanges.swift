import Machine
import Primitives
import Records

/// The aborted transactions that have records in one segment.
struct AbortedRanges {
  private let directory: String
  private let fileSystem: any FileSystem
  /// The segments that have a transaction index, in ascending order. Listed only once.
  private var indexed: [Offset]?
  private var ranges: [ProducerID: [(first: Offset, last: Offset)]] = [:]

  init(directory: String, fileSystem: any FileSystem) {
    self.directory = directory
    self.fileSystem = fileSystem
  }

  /// Whether the batch belongs to an aborted transaction.
  func contains(_ header: RecordBatchHeader) -> Bool {
    guard header.isTransactional, let known = ranges[header.producerID] else { return false }
    return known.contains { $0.first <= header.baseOffset && $0.last >= header.lastOffset }
  }

  /// Finds the transactions with records in `from..<to`. Their markers may be in later segments.
  mutating func load(from: Offset, to: Offset) throws(LogError) {
    ranges.removeAll(keepingCapacity: true)
    for base in try segments() where base >= from {
      for row in try rows(of: base) {
        if row.lastOffset >= from, row.firstOffset < to {
          ranges[row.producerID, default: []].append((row.firstOffset, row.lastOffset))
        }
        if row.lastStableOffset >= to { return }
      }
    }
  }

  /// The rows of a segment's transaction index.
  func rows(of base: Offset) throws(LogError) -> [AbortedTransaction] {
    guard indexed?.contains(base) == true else { return [] }
    let path = directory + "/" + LogSegment.name(base) + ".txnindex"
    do throws(FileError) {
      return AbortedTransaction.rows(try fileSystem.contents(of: path, upTo: LogSegment.longestIndex) ?? [])
    } catch {
      if error.kind == .notFound { return [] }
      throw .file(error)
    }
  }

  private mutating func segments() throws(LogError) -> [Offset] {
    if let indexed { return indexed }
    let names = try io { () throws(FileError) in try fileSystem.list(directory) }
    let found = names.compactMap { LogOpener.offset(of: $0, suffix: ".txnindex") }.sorted()
    indexed = found
    return found
  }
}
