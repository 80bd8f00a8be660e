/// The fields of one record, for printing it or as read from the input.
public struct RecordFields: Sendable {
  /// A header: a name, and bytes or null.
  public typealias Header = (name: [UInt8], value: [UInt8]?)

  public var topic: String = ""
  public var partition: Int32?
  public var offset: Int64 = -1
  public var leaderEpoch: Int32 = -1
  /// Milliseconds since 1970.
  public var timestamp: Int64?
  public var key: [UInt8]?
  public var value: [UInt8]?
  public var headers: [Header] = []
  public var producerID: Int64 = -1
  public var producerEpoch: Int16 = -1
  public var logStartOffset: Int64 = -1
  public var lastStableOffset: Int64 = -1
  public var highWatermark: Int64 = -1
  /// Only a share group counts deliveries.
  public var deliveryCount: Int?

  public init() {}
}
