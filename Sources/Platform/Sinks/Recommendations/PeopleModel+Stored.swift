import Primitives
import Social

/// A model as the stores keep it. The weights of the authors have a table of their own.
package struct StoredModel {
  /// The rows of the `ItemModel`, one after the other.
  package var weights: [UInt8] = []
  /// All the rest: arrays with their sizes before them, and then a checksum that also covers `weights`.
  package var ranking: [UInt8] = []

  package init() {}
}

extension PeopleModel {
  /// Increase this when the arrays or the ranker's features change. Readers ignore a model of another format.
  private static let format: UInt64 = 1

  var storedRanking: [UInt8] {
    var bytes: [UInt8] = []
    func write(_ array: [some BitwiseCopyable]) {
      array.withUnsafeBytes { content in
        withUnsafeBytes(of: Int64(content.count)) { bytes += $0 }
        bytes += content
      }
    }
    // No id has a line break.
    write(Array(users.map(\.description).joined(separator: "\n").utf8))
    write(ranking.graph.starts)
    write(ranking.graph.links)
    write(ranking.graph.directions)
    write(ranking.graph.standings)
    write(ranking.graph.prominent)
    write(ranking.authors.authors)
    write(Ranker.Feature.allCases.map { ranking.ranker.weights[$0] })
    return bytes + ranking.authors.items.weights.withUnsafeBytes { Self.checksum(bytes[...], $0) }
  }

  /// Nil if it is damaged, or its two parts are from different trainings.
  init?(_ stored: StoredModel) {
    var rest = stored.ranking.dropLast(8)
    let checksum = stored.weights.withUnsafeBytes { Self.checksum(rest, $0) }
    guard stored.ranking.suffix(8).elementsEqual(checksum) else { return nil }
    func read<Element: BitwiseCopyable>() -> [Element] {
      let size = Int(rest.withUnsafeBytes { $0.loadUnaligned(as: Int64.self) })
      defer { rest = rest.dropFirst(8 + size) }
      return Self.array(rest.dropFirst(8).prefix(size))
    }
    self.init()
    let names: [UInt8] = read()
    users = names.split(separator: UInt8(ascii: "\n")).map { $0.withUnsafeBufferPointer { UserID($0) } ?? .nobody }
    ranking.graph = FollowGraph(starts: read(), links: read(), directions: read(), standings: read(), prominent: read())
    let authors: [Int32] = read()
    let items = ItemModel(count: authors.count, weights: Self.array(stored.weights[...]))
    ranking.authors = AuthorModel(authors: authors, items: items)
    ranking.ranker = Ranker(weights: Ranker.Features(read() as [Float]))
  }

  private static func array<Element: BitwiseCopyable>(_ bytes: ArraySlice<UInt8>) -> [Element] {
    let count = bytes.count / MemoryLayout<Element>.stride
    return Array(unsafeUninitializedCapacity: count) { elements, filled in
      bytes.withUnsafeBytes { UnsafeMutableRawBufferPointer(elements).copyMemory(from: $0) }
      filled = count
    }
  }

  private static func checksum(_ ranking: ArraySlice<UInt8>, _ weights: UnsafeRawBufferPointer) -> [UInt8] {
    var hash = ContentHash()
    func add(_ bytes: UnsafeRawBufferPointer) {
      for word in 0..<bytes.count / 8 { hash.add(bytes.loadUnaligned(fromByteOffset: word * 8, as: UInt64.self)) }
      hash.add(bytes.suffix(bytes.count % 8))
    }
    hash.add(format)
    ranking.withUnsafeBytes(add)
    add(weights)
    return withUnsafeBytes(of: hash.value) { Array($0) }
  }
}
