// Written by scripts/generate-messages. Change that script, not this file.

/// Data that consumers exchange through the group coordinator.
public struct ConsumerProtocolAssignment: Message {
  public static let versions = Versions(0...3, flexibleFrom: nil)

  public var assignedPartitions: [TopicPartition] = []
  public var userData: [UInt8]? = nil

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&assignedPartitions)
    try c.nullableBytes(&userData)
  }

  public struct TopicPartition: WireStruct {
    public var topic: String = ""
    public var partitions: [Int32] = []

    public init() {}

    public mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.int32s(&partitions)
    }
  }
}
