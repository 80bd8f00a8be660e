import Primitives
import Wire

/// A leader's request for the committed batches that a follower has in a range. The response repeats it with `batches`.
///
/// Fetch cannot do this, because a follower's log counts only up to its own first hole.
package struct ReplicaRead: WireStruct {
  package var topicID = UUID128.zero
  package var partition: Int32 = 0
  package var from: Int64 = 0
  package var upTo: Int64 = 0
  /// The first ones in the range. No hole lies between them.
  package var batches: [UInt8] = []

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.uuid(&topicID)
    try c.int32(&partition)
    try c.int64(&from)
    try c.int64(&upTo)
    try c.bytes(&batches)
  }
}

extension UnknownTags {
  /// For DescribeLogDirs. The request requires CLUSTER_ACTION. Brokers before 0.6 respond without it.
  package var replicaRead: ReplicaRead? {
    get { (self[10_041] as [ReplicaRead]).first }
    set { self[10_041] = newValue.map { [$0] } ?? [ReplicaRead]() }
  }
}
