import Primitives

/// A range of hashes. A user's events and rows have the same hash, so shards can be compared one at a time. Counts have
/// the hash of their key, and are compared after all shards have added to them.
package struct Shard: Sendable {
  private static let hashCount: Int64 = 1 << 30
  private static let separator = UInt8(ascii: "|")

  package let hashes: Range<Int64>

  /// Shards with about `size` of `count` items each.
  package static func all(for count: Int, size: Int) -> [Shard] {
    let shards = Int64(min(count / size + 1, 1 << 20))
    return (0..<shards).map { Shard(hashes: $0 * hashCount / shards..<($0 + 1) * hashCount / shards) }
  }

  package static func hash(ofRow row: String, in table: String) -> Int64 {
    let column: Int
    switch table {
    case "aside", "unknown": return 0
    case "doc", "tag_use": column = 2
    case "views": column = 1
    default: column = 0
    }
    var rest = row.utf8[...]
    for _ in 0..<column { rest = rest.drop { $0 != separator }.dropFirst() }
    return hash(rest)
  }

  /// Only the part before a separator counts, because a user's id may contain one.
  static func hash(_ bytes: some Collection<UInt8>) -> Int64 {
    var hash = ContentHash()
    for byte in bytes {
      if byte == separator { break }
      hash.add(UInt64(byte))
    }
    // FNV's high bits hardly depend on the last bytes.
    return Int64((hash.value &* 0x9e37_79b9_7f4a_7c15) >> 34)
  }
}

extension Expected {
  /// What decides which shards must read a record.
  package struct Routing {
    package var hash: Int64 = 0
    /// Nil if the record cannot suppress another one.
    package var id: String?
    package var deletesAccount = false

    package init() {}
  }

  package func routing(timestamp: Int64, fields: [String: Value]?) -> Routing {
    var single = Expected(topic: topic, partition: partition, partitions: partitions, grammar: grammar)
    single.read(offset: 0, timestamp: timestamp, fields: fields)
    var routing = Routing()
    guard let event = single.events.first else { return routing }
    routing.hash = hash(of: event)
    routing.deletesAccount = event.type == "account_deleted"
    routing.id = event.isImported && !routing.deletesAccount ? nil : event.id
    return routing
  }

  /// Events without an acting user only add to counts, so they can be in any shard.
  func hash(of event: CheckedEvent) -> Int64 {
    topic == "user-actions" && event.type != "erased" ? Shard.hash(event.user.bytes) : Shard.hash(event.id.utf8)
  }
}
