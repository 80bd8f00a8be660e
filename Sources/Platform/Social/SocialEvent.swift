/// One event, ready to send, with a JSON body and CloudEvents headers (binary content mode of the Kafka protocol
/// binding).
public struct SocialEvent: Sendable, Equatable {
  public var event: Event
  public var sequence: Int
  public var topic: SocialTopic
  public var partition: Int32
  /// The user or post id. Empty for system events, which have no key.
  public var key: [UInt8]
  /// The number of the key, unique over all topics. Events with the same number stay in order.
  public var keyNumber: Int32
  public var body: [UInt8]
  /// `ce_id`, `ce_type`, `ce_source`, `ce_time` and the specification's version.
  public var headers: [Header]

  public struct Header: Sendable, Equatable {
    public var name: String
    public var value: [UInt8]

    public init(_ name: String, _ value: [UInt8]) {
      self.name = name
      self.value = value
    }
  }
}
