// Written by scripts/generate-messages. Change that script, not this file.

/// A value in `__consumer_offsets`.
public struct ConsumerGroupRegularExpressionValue: Message {
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var topics: [String] = []
  public var version: Int64 = 0
  public var timestamp: Int64 = 0
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.strings(&topics)
    try c.int64(&version)
    try c.int64(&timestamp)
    try c.tags(&unknownTags)
  }
}
