import Primitives

/// All access control entries of a cluster, by id. A second index by resource and principal makes decisions and
/// changes fast.
public struct AccessControlList: Equatable, Sendable {
  public typealias Entries = [UUID128: AccessControlEntry]

  public private(set) var entries: Entries = [:]
  /// The entries of each pattern, by principal.
  private var byPattern: [ResourcePattern: [String: Entries]] = [:]
  /// The names of all entries with prefixed patterns.
  private var prefixes: [ResourceType: Prefixes] = [:]

  public init() {}

  public mutating func add(_ entry: AccessControlEntry, id: UUID128) {
    remove(id)
    entries[id] = entry
    let pattern = entry.pattern
    if pattern.patternType == .prefixed { prefixes[pattern.type, default: Prefixes()].count(pattern.name, 1) }
    byPattern[pattern, default: [:]][entry.principal, default: [:]][id] = entry
  }

  public mutating func remove(_ id: UUID128) {
    guard let entry = entries.removeValue(forKey: id) else { return }
    let pattern = entry.pattern
    byPattern[pattern]?[entry.principal]?[id] = nil
    if byPattern[pattern]?[entry.principal]?.isEmpty == true { byPattern[pattern]?[entry.principal] = nil }
    if byPattern[pattern]?.isEmpty == true { byPattern[pattern] = nil }
    if pattern.patternType == .prefixed { prefixes[pattern.type]?.count(pattern.name, -1) }
  }

  /// What `contains` remembers while it is asked for many entries, and the list does not change.
  public struct KnownEntries: Sendable {
    fileprivate var sets: [ResourcePattern: [String: Set<AccessControlEntry>]] = [:]
    public init() {}
  }

  /// Whether the list has this entry. One principal may have thousands for the same pattern, with other hosts, so it
  /// must not be compared with each of them.
  public func contains(_ entry: AccessControlEntry, _ known: inout KnownEntries) -> Bool {
    guard let rules = byPattern[entry.pattern]?[entry.principal] else { return false }
    guard rules.count > 20 else { return rules.values.contains(entry) }
    if let set = known.sets[entry.pattern]?[entry.principal] { return set.contains(entry) }
    let set = Set(rules.values)
    known.sets[entry.pattern, default: [:]][entry.principal] = set
    return set.contains(entry)
  }

  /// The entries that a filter matches, sorted by id. Slow if there are many entries, unless the filter names one
  /// pattern.
  public func matches(of filter: AccessControlFilter) -> [(id: UUID128, entry: AccessControlEntry)] {
    var found: [(id: UUID128, entry: AccessControlEntry)] = []
    func look(in candidates: Entries) {
      for (id, entry) in candidates where filter.matches(entry) { found.append((id, entry)) }
    }
    if let pattern = filter.pattern {
      let rules = byPattern[pattern] ?? [:]
      if let principal = filter.principal {
        look(in: rules[principal] ?? [:])
      } else {
        for candidates in rules.values { look(in: candidates) }
      }
    } else {
      look(in: entries)
    }
    return found.sorted { $0.id < $1.id }
  }

  /// Calls `body` with the entries of every pattern that covers a resource, by principal, until it returns false.
  func forEachPattern(of type: ResourceType, _ name: String, _ body: ([String: Entries]) -> Bool) {
    if let rules = byPattern[ResourcePattern(type, name)], !body(rules) { return }
    if let rules = byPattern[ResourcePattern(type, ResourcePattern.everyName)], !body(rules) { return }
    for length in prefixes[type]?.lengths(in: name) ?? [] {
      // A prefix that ends inside a character is not valid text, so no pattern has it.
      guard let prefix = String(name.utf8.prefix(length)) else { continue }
      if let rules = byPattern[ResourcePattern(type, prefix, .prefixed)], !body(rules) { return }
    }
  }

  public static func == (a: AccessControlList, b: AccessControlList) -> Bool { a.entries == b.entries }
}

/// Finds the names with which another name begins. Clients may name a hundred thousand resources in one request, so
/// this compares hashes and no texts.
private struct Prefixes {
  /// How many names have each length, in bytes.
  private var byLength: [Int32] = []
  /// How many names have each hash.
  private var byHash: [UInt64: Int32] = [:]

  /// Adds a name (`difference` is 1) or removes one (−1).
  mutating func count(_ name: String, _ difference: Int32) {
    let length = name.utf8.count
    if byLength.count <= length { byLength += [Int32](repeating: 0, count: length + 1 - byLength.count) }
    byLength[length] += difference
    var hash = ContentHash()
    hash.add(name.utf8)
    let count = (byHash[hash.value] ?? 0) + difference
    byHash[hash.value] = count > 0 ? count : nil
  }

  /// The lengths of the names with which `name` begins. If two texts have the same hash, one may be wrong.
  func lengths(in name: String) -> [Int] {
    var found: [Int] = []
    var hash = ContentHash()
    var length = 0
    for byte in name.utf8 {
      length += 1
      guard length < byLength.count else { break }
      hash.add(UInt64(byte))
      if byLength[length] > 0, byHash[hash.value] != nil { found.append(length) }
    }
    return found
  }
}
