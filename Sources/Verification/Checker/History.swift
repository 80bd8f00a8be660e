import Primitives

/// The history of one run: sent events, acknowledged events, the log, and the events that each consumer group saw.
/// Events are numbered from 0 in the order of sending. Partitions and keys are numbered from 0 in any order. All other
/// data is in arrays with these numbers as indexes.
///
/// It shares no code with the parts that create or transport events, so it cannot share their bugs.
public struct History: Sendable {
  /// One record from an independent reader.
  public struct Found: Sendable, Equatable {
    public var partition: Int32
    public var offset: Int64
    /// Nil for a record from another run.
    public var event: Int?
    /// Whether key, value and headers are the same as sent.
    public var isIntact: Bool

    public init(partition: Int32, offset: Int64, event: Int?, isIntact: Bool = true) {
      self.partition = partition
      self.offset = offset
      self.event = event
      self.isIntact = isIntact
    }
  }

  static let none: Int64 = -1

  /// The largest number of events. Higher numbers are foreign.
  public let capacity: Int
  /// For each event its key, or −1 if it was not sent.
  private(set) var keys: [Int32]
  private(set) var partitions: [Int32]
  /// For each event its acknowledged offset, or −1.
  private(set) var offsets: [Int64]
  private(set) var found: [Found] = []
  private(set) var groups: [(name: String, seen: [Bool])] = []

  public init(capacity: Int) {
    self.capacity = max(0, capacity)
    keys = [Int32](repeating: -1, count: self.capacity)
    partitions = keys
    offsets = [Int64](repeating: Self.none, count: self.capacity)
  }

  /// Records that the event was given to the client. Events with the same `key` (0 or more) must be in one partition
  /// and stay in order.
  public mutating func sent(_ event: Int, key: Int32, partition: Int32) {
    guard keys.indices.contains(event) else { return }
    keys[event] = key
    partitions[event] = partition
  }

  /// Records that the cluster acknowledged the event at this offset.
  public mutating func acknowledged(_ event: Int, offset: Int64) {
    guard offsets.indices.contains(event) else { return }
    offsets[event] = offset
  }

  /// Adds a record of the final read. Call it in the order of the log.
  public mutating func read(_ record: Found) { found.append(record) }

  /// Records for each event whether a group saw it.
  public mutating func group(_ name: String, saw seen: [Bool]) { groups.append((name, seen)) }

  func wasSent(_ event: Int) -> Bool { keys.indices.contains(event) && keys[event] >= 0 }
}
