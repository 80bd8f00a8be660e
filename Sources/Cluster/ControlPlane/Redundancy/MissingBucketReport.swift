import Wire

/// Its presence is the whole message.
private struct MissingBucketReport: WireStruct {
  private var laterFields = UnknownTags()

  init() {}

  mutating func code(_ c: inout Coder) throws(DecodeError) { try c.tags(&laterFields) }
}

extension DescribeLogDirsResponse {
  /// Whether the cluster once had a bucket, and this broker's configuration neither enables nor disables it.
  package var isBucketMissing: Bool {
    get { !(unknownTags[10_020] as [MissingBucketReport]).isEmpty }
    set { unknownTags[10_020] = newValue ? [MissingBucketReport()] : [MissingBucketReport]() }
  }
}
