import Machine
import Primitives

/// An entry of a sparse index. Its numbers are big-endian on disk.
protocol IndexEntry: Sendable {
  static var size: Int { get }
  func encode(into bytes: inout [UInt8])
  static func decode(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Self
  /// Whether this entry may follow `previous`.
  func follows(_ previous: Self) -> Bool
  /// Whether this is a preallocated, unused entry.
  var isBlank: Bool { get }
}

/// An entry of `.index`: the last offset of a batch, relative to the segment's base offset, and the batch's position.
struct OffsetIndexEntry: IndexEntry, Equatable {
  static let size = 8
  var relativeOffset: Int32
  var position: Int32

  func encode(into bytes: inout [UInt8]) {
    withUnsafeBytes(of: relativeOffset.bigEndian) { bytes.append(contentsOf: $0) }
    withUnsafeBytes(of: position.bigEndian) { bytes.append(contentsOf: $0) }
  }

  static func decode(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> OffsetIndexEntry {
    OffsetIndexEntry(
      relativeOffset: Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: Int32.self)),
      position: Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: offset + 4, as: Int32.self)))
  }

  func follows(_ previous: OffsetIndexEntry) -> Bool {
    relativeOffset > previous.relativeOffset && position > previous.position
  }

  var isBlank: Bool { relativeOffset == 0 && position == 0 }
}

/// An entry of `.timeindex`: the largest timestamp so far, and the last offset of its batch, relative to the base
/// offset.
struct TimeIndexEntry: IndexEntry, Equatable {
  static let size = 12
  var timestamp: Int64
  var relativeOffset: Int32

  func encode(into bytes: inout [UInt8]) {
    withUnsafeBytes(of: timestamp.bigEndian) { bytes.append(contentsOf: $0) }
    withUnsafeBytes(of: relativeOffset.bigEndian) { bytes.append(contentsOf: $0) }
  }

  static func decode(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> TimeIndexEntry {
    TimeIndexEntry(
      timestamp: Int64(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: Int64.self)),
      relativeOffset: Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: offset + 8, as: Int32.self)))
  }

  func follows(_ previous: TimeIndexEntry) -> Bool {
    timestamp > previous.timestamp && relativeOffset >= previous.relativeOffset
  }

  var isBlank: Bool { timestamp == 0 && relativeOffset == 0 }
}

/// A sparse index in a file. Memory contains only the newest entries and the page that was read last.
///
/// So memory does not grow with the log. Up to ``newestCount`` entries are completely in memory. The file need not be
/// durable: after an unclean shutdown, the indexes from the recovery point on are rebuilt. So entries may be written at
/// any time, and are synced only on request.
final class IndexFile<Entry: IndexEntry> {
  private(set) var path: String
  private let fileSystem: any FileSystem
  private(set) var count = 0
  private(set) var last: Entry?
  /// The newest entries. They include all entries that are not in the file yet.
  private var newest: [Entry] = []
  /// The number of valid entries in the file.
  private var written = 0
  /// Whether the file may have more than `written` entries, from an older index or from preallocation.
  private var isFileLonger = true
  /// Whether the file has not changed since its last sync. A log that is synced often rarely has new entries.
  private var isSynced = false
  private var page: [Entry] = []
  private var pageStart = 0

  /// This many entries stay in memory when the others are only in the file. Memory contains at most twice as many.
  private static var newestCount: Int { 512 }
  private static var pageCount: Int { 512 }

  /// Creates a new index. It will replace the content of the file.
  init(path: String, fileSystem: any FileSystem) {
    self.path = path
    self.fileSystem = fileSystem
  }

  /// Reads the file. Nil if it does not exist or is not a valid index.
  init?(reading path: String, fileSystem: any FileSystem) throws(LogError) {
    guard fileSystem.exists(path) else { return nil }
    self.path = path
    self.fileSystem = fileSystem
    let content = try io { () throws(FileError) in try fileSystem.contents(of: path, upTo: LogSegment.longestIndex) }
    guard let bytes = content, bytes.count % Entry.size == 0 else { return nil }
    let all = bytes.count / Entry.size
    let isIndex = bytes.withUnsafeBytes { buffer in
      count = all
      while count > 0, Entry.decode(buffer, at: (count - 1) * Entry.size).isBlank { count -= 1 }
      for index in 0..<count {
        let entry = Entry.decode(buffer, at: index * Entry.size)
        if let last, !entry.follows(last) { return false }
        last = entry
        if index >= count - Self.newestCount { newest.append(entry) }
      }
      return true
    }
    guard isIndex else { return nil }
    written = count
    isFileLonger = count < all
  }

  var isEmpty: Bool { count == 0 }
  var isInMemory: Bool { newest.count == count }

  /// Call it after the file was renamed.
  func renamed(to path: String) { self.path = path }

  func append(_ entry: Entry) throws(LogError) {
    if let last, !entry.follows(last) { return }
    newest.append(entry)
    count += 1
    last = entry
    guard newest.count >= 2 * Self.newestCount else { return }
    do throws(LogError) { try write(durable: false) } catch {
      // The entries stay in memory until a file descriptor is free.
      if error.isShortOfFiles { return }
      throw error
    }
    newest.removeFirst(newest.count - Self.newestCount)
  }

  /// Removes the first entry for which `isBeyond` is true, and all entries after it.
  func truncate(where isBeyond: (Entry) -> Bool) throws(LogError) {
    let kept = try firstIndex(where: isBeyond)
    guard kept < count else { return }
    let start = count - newest.count
    if kept > start {
      newest.removeLast(count - kept)
    } else {
      let from = max(0, kept - Self.newestCount)
      newest = try read(from: from, count: kept - from)
    }
    count = kept
    last = newest.last
    if written > kept {
      written = kept
      isFileLonger = true
    }
    page = []
  }

  /// The last entry for which `isBeyond` is false, by binary search.
  func last(before isBeyond: (Entry) -> Bool) throws(LogError) -> Entry? {
    let index = try firstIndex(where: isBeyond)
    return index == 0 ? nil : try entry(at: index - 1)
  }

  private func entry(at index: Int) throws(LogError) -> Entry? {
    let start = count - newest.count
    if index >= start { return newest[index - start] }
    if index >= pageStart, index - pageStart < page.count { return page[index - pageStart] }
    return try read(from: index, count: 1).first
  }

  private func firstIndex(where isBeyond: (Entry) -> Bool) throws(LogError) -> Int {
    let start = count - newest.count
    if start == 0 || newest.first.map({ !isBeyond($0) }) == true {
      return start + newest.binarySearch(isBeyond)
    }
    if let first = page.first, let last = page.last, !isBeyond(first), isBeyond(last) {
      return pageStart + page.binarySearch(isBeyond)
    }
    // Find the last page whose first entry is not beyond.
    let file = try open()
    var low = 0
    var high = (start + Self.pageCount - 1) / Self.pageCount
    while high - low > 1 {
      let middle = (low + high) / 2
      guard let first = try read(from: middle * Self.pageCount, count: 1, of: file).first else { break }
      if isBeyond(first) { high = middle } else { low = middle }
    }
    // Read one entry more than a page, so that pages overlap. Then a search that ends between two pages can use the
    // page again.
    pageStart = low * Self.pageCount
    page = try read(from: pageStart, count: min(Self.pageCount + 1, start - pageStart), of: file)
    return pageStart + page.binarySearch(isBeyond)
  }

  private func open(create: Bool = false) throws(LogError) -> any StoredFile {
    try io { () throws(FileError) in try fileSystem.open(path, create: create) }
  }

  private func read(from index: Int, count: Int) throws(LogError) -> [Entry] {
    guard count > 0 else { return [] }
    return try read(from: index, count: count, of: try open())
  }

  private func read(from index: Int, count: Int, of file: any StoredFile) throws(LogError) -> [Entry] {
    try io { () throws(FileError) in
      let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: count * Entry.size, alignment: 8)
      defer { buffer.deallocate() }
      guard try file.read(at: index * Entry.size, into: buffer) == buffer.count else {
        throw FileError(.inputOutput, operation: "read (index truncated)", path: path)
      }
      return (0..<count).map { Entry.decode(UnsafeRawBufferPointer(buffer), at: $0 * Entry.size) }
    }
  }

  /// Writes missing entries to the file, and removes preallocated space.
  func write(durable: Bool) throws(LogError) {
    let isChanged = written < count || isFileLonger
    guard isChanged || (durable && !isSynced) else { return }
    if isChanged { isSynced = false }
    let file = try open(create: true)
    if isFileLonger {
      try io { () throws(FileError) in try file.truncate(to: written * Entry.size) }
      isFileLonger = false
    }
    if written < count {
      var bytes: [UInt8] = []
      bytes.reserveCapacity((count - written) * Entry.size)
      for entry in newest.suffix(count - written) { entry.encode(into: &bytes) }
      try io { () throws(FileError) in try file.write(bytes: bytes, at: written * Entry.size) }
      written = count
    }
    guard durable else { return }
    try io { () throws(FileError) in try file.sync() }
    isSynced = true
  }

  /// Writes missing entries to the file, and keeps only the last one in memory. Use it when no more entries will
  /// follow.
  func seal() throws(LogError) {
    try write(durable: false)
    newest = []
    page = []
  }
}
