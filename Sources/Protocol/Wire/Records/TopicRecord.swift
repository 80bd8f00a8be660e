// Written by scripts/generate-messages. Change that script, not this file.
import Primitives

/// A record of `__cluster_metadata`.
public struct TopicRecord: MetadataRecordMessage {
  public static let type: UInt32 = 2
  public static let versions = Versions(0...0, flexibleFrom: 0)

  public var name: String = ""
  public var topicId: UUID128 = .zero
  public var unknownTags = UnknownTags()

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&name)
    try c.uuid(&topicId)
    try c.tags(&unknownTags)
  }
}
