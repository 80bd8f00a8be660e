// Written by scripts/generate-messages. Change that script, not this file.

/// Data that consumers exchange through the group coordinator.
public struct ConsumerProtocolSubscription: Message {
  public static let versions = Versions(0...3, flexibleFrom: nil)

  public var topics: [String] = []
  public var userData: [UInt8]? = nil
  public var ownedPartitions: [TopicPartition] = []
  public var generationId: Int32 = -1
  public var rackId: String? = nil

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.strings(&topics)
    try c.nullableBytes(&userData)
    if c.version >= 1 { try c.structures(&ownedPartitions) }
    if c.version >= 2 { try c.int32(&generationId) }
    if c.version >= 3 { try c.nullableString(&rackId) }
  }

  public typealias TopicPartition = ConsumerProtocolAssignment.TopicPartition
}
