/// A broker's finding that its bucket belongs to another history of the cluster.
package struct BucketFork: WireStruct {
  /// The value of `streamsocial.remote.choice` that gives the bucket to the broker's history.
  package var choice: Int64 = 0
  /// When the other history last renewed its ownership, by its own clock. Milliseconds since 1970, or −1 if unknown.
  package var lastWrittenAt: Int64 = -1
  private var laterFields = UnknownTags()

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.int64(&choice)
    try c.int64(&lastWrittenAt)
    try c.tags(&laterFields)
  }
}

extension DescribeLogDirsResponse {
  package var bucketFork: BucketFork? { bucket?.fork }
}
