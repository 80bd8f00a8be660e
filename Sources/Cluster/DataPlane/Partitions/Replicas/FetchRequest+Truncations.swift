import Wire

extension FetchRequest {
  private struct Truncations: WireStruct {
    static let tag: UInt32 = 10_000
    var count: Int64 = 0

    mutating func code(_ c: inout Coder) throws(DecodeError) { try c.int64(&count) }
  }

  /// How often the follower had truncated a mirror's copy when it sent this request. It travels in a tagged field, so
  /// that the leader can tell a late request on one connection from a new one on another.
  package var mirrorTruncations: Int64 {
    get { unknownTags.fields.isEmpty ? 0 : (unknownTags[Truncations.tag] as [Truncations]).first?.count ?? 0 }
    set { unknownTags[Truncations.tag] = [Truncations(count: newValue)] }
  }
}
