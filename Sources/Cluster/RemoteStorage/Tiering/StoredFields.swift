import CommitLog
import Machine
import Primitives
import Records

/// The format of everything in a bucket that is not a batch: a kind and a version, numbers of eight bytes, strings of
/// bytes after their length, and a CRC-32C.
enum StoredKind: Int64 {
  case manifest = 1
  case index, report, catalog
  case owner = 8

  fileprivate var head: Int64 { 0x5353_4f42_0000_0000 | rawValue << 16 | 1 }
}

struct FieldWriter {
  private var bytes: [UInt8] = []

  init(_ kind: StoredKind) { add(kind.head) }

  mutating func add(_ number: some BinaryInteger) {
    withUnsafeBytes(of: Int64(truncatingIfNeeded: number).bigEndian) { bytes.append(contentsOf: $0) }
  }

  mutating func add(_ number: some TypedNumber) { add(number.rawValue) }

  mutating func add(_ id: TopicIDPartition) {
    add(id.topic.high)
    add(id.topic.low)
    add(id.partition)
  }

  mutating func add(bytes more: [UInt8]) {
    add(more.count)
    bytes += more
  }

  mutating func add<Element>(_ list: [Element], _ write: (inout FieldWriter, Element) -> Void) {
    add(list.count)
    for element in list { write(&self, element) }
  }

  consuming func finished() -> [UInt8] {
    add(bytes.withUnsafeBytes { CRC32C.checksum($0) })
    return bytes
  }
}

/// Reads zeros beyond the end, so that decoders need only one check: `finish`.
struct FieldReader {
  private let bytes: [UInt8]
  private let name: String
  private var position = 0
  private var isSound = true

  /// - Parameter name: the object, for messages.
  init(_ bytes: [UInt8], _ kind: StoredKind, name: String) throws(ObjectFailure) {
    self.bytes = bytes
    self.name = name
    guard bytes.count >= 16 else { throw .damaged(name) }
    position = bytes.count - 8
    let sum = bytes[..<position].withUnsafeBytes { CRC32C.checksum($0) }
    guard number() == Int64(sum) else { throw .damaged(name) }
    position = 0
    let head = number()
    guard head >> 16 == kind.head >> 16 else { throw .damaged(name) }
    guard head == kind.head else { throw ObjectFailure(.unavailable, "\(name) was written by a newer version") }
  }

  mutating func number() -> Int64 {
    guard position + 8 <= bytes.count else {
      isSound = false
      return 0
    }
    defer { position += 8 }
    return bytes.withUnsafeBytes { Int64(bigEndian: $0.loadUnaligned(fromByteOffset: position, as: Int64.self)) }
  }

  mutating func bits() -> UInt64 { UInt64(bitPattern: number()) }
  mutating func offset() -> Offset { Offset(number()) }
  mutating func epoch() -> LeaderEpoch { LeaderEpoch(Int32(clamping: number())) }
  mutating func size() -> Int { Int(min(max(0, number()), Int64(Int32.max))) }

  mutating func partition() -> TopicIDPartition {
    TopicIDPartition(TopicID(high: bits(), low: bits()), PartitionID(Int32(clamping: number())))
  }

  mutating func string() -> [UInt8] {
    let count = min(size(), bytes.count - position)
    defer { position += count }
    return Array(bytes[position..<position + count])
  }

  mutating func list<Element>(_ read: (inout FieldReader) -> Element) -> [Element] {
    (0..<min(size(), bytes.count / 8)).map { _ in read(&self) }
  }

  var isAtEnd: Bool { position == bytes.count - 8 }

  func finish(_ isValid: Bool = true) throws(ObjectFailure) {
    guard isSound, isValid, isAtEnd else { throw .damaged(name) }
  }
}

extension ObjectFailure {
  package static func damaged(_ name: String) -> ObjectFailure {
    ObjectFailure(.damaged, "the object \(name) is not what was written")
  }
}

/// Where a cluster's objects are.
package struct BucketLayout: Equatable, Sendable {
  /// Ends with a slash.
  package let root: String

  package init(cluster: String) { root = cluster + "/" }

  package var catalog: String { root + "catalog" }
  /// A second copy of the catalog, because no record can be restored without one.
  package var spareCatalog: String { root + "spare-catalog" }
  package var reports: String { root + "reports/" }
  package var topics: String { root + "topics/" }
  package func folder(of topic: TopicID) -> String { "\(topics)\(topic)/" }
  package func folder(of id: TopicIDPartition) -> String { "\(folder(of: id.topic))\(id.partition)/" }
  package func manifest(of id: TopicIDPartition) -> String { folder(of: id) + "manifest" }
  package func key(of piece: Piece, in id: TopicIDPartition) -> String { folder(of: id) + piece.name }
}
