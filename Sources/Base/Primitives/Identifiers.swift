/// A number with a type of its own: mixing two kinds does not compile.
public protocol TypedNumber: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible
where RawValue: FixedWidthInteger & Sendable {
  init(_ value: RawValue)
  init(rawValue: RawValue)
  var rawValue: RawValue { get set }
}

extension TypedNumber {
  @inlinable public init(_ value: RawValue) { self.init(rawValue: value) }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
  public var description: String { "\(rawValue)" }
}

/// A position in a partition's log, counted in records.
@frozen public struct Offset: TypedNumber {
  public var rawValue: Int64
  @inlinable public init(rawValue: Int64) { self.rawValue = rawValue }
  @inlinable public static var zero: Offset { Offset(rawValue: 0) }
  /// "No such offset" on the wire: −1.
  @inlinable public static var none: Offset { Offset(rawValue: -1) }
  /// Results that do not fit become the largest or smallest offset: arithmetic neither traps nor wraps around.
  @inlinable public static func + (a: Offset, b: Int64) -> Offset { Offset(rawValue: a.rawValue.adding(clamping: b)) }
  @inlinable public static func - (a: Offset, b: Int64) -> Offset {
    Offset(rawValue: a.rawValue.subtracting(clamping: b))
  }
  @inlinable public static func - (a: Offset, b: Offset) -> Int64 { a.rawValue.subtracting(clamping: b.rawValue) }
}

/// Counts the leaders of a partition or of the quorum. −1 means unknown.
@frozen public struct LeaderEpoch: TypedNumber {
  public var rawValue: Int32
  @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
  @inlinable public static var none: LeaderEpoch { LeaderEpoch(rawValue: -1) }
  @inlinable public static var zero: LeaderEpoch { LeaderEpoch(rawValue: 0) }
  /// The largest epoch has no successor and returns itself.
  public var next: LeaderEpoch { LeaderEpoch(rawValue: rawValue.adding(clamping: 1)) }
}

/// The version of a partition's replicas and ISR in the controller's metadata.
@frozen public struct PartitionEpoch: TypedNumber {
  public var rawValue: Int32
  @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
  @inlinable public static var none: PartitionEpoch { PartitionEpoch(rawValue: -1) }
  @inlinable public static var zero: PartitionEpoch { PartitionEpoch(rawValue: 0) }
  /// The largest epoch has no successor and returns itself.
  public var next: PartitionEpoch { PartitionEpoch(rawValue: rawValue.adding(clamping: 1)) }
}

/// Identifies one run of a broker process: the offset of its registration record (KIP-631).
@frozen public struct BrokerEpoch: TypedNumber {
  public var rawValue: Int64
  @inlinable public init(rawValue: Int64) { self.rawValue = rawValue }
  @inlinable public static var none: BrokerEpoch { BrokerEpoch(rawValue: -1) }
}

/// A node's id. −1 means none.
@frozen public struct BrokerID: TypedNumber {
  public var rawValue: Int32
  @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
  @inlinable public static var none: BrokerID { BrokerID(rawValue: -1) }
}

/// A partition's index within its topic.
@frozen public struct PartitionID: TypedNumber {
  public var rawValue: Int32
  @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
}

/// The id that the cluster gave to a producer. −1 means a producer without idempotence.
@frozen public struct ProducerID: TypedNumber {
  public var rawValue: Int64
  @inlinable public init(rawValue: Int64) { self.rawValue = rawValue }
  @inlinable public static var none: ProducerID { ProducerID(rawValue: -1) }
}

/// A producer in one of its epochs. A higher epoch of the same id fences it.
public struct ProducerIdentity: Hashable, Sendable {
  public var id: ProducerID
  public var epoch: Int16

  public init(_ id: ProducerID, epoch: Int16) {
    self.id = id
    self.epoch = epoch
  }
}
