import Primitives
import Wire

/// What a power loss would do to one broker, and what the last one may have done.
///
/// It travels in a tagged field of DescribeLogDirs, beside the reports of mirrors.
package struct PowerReport: WireStruct {
  /// The same for all brokers on one machine, also in containers. Empty if unknown.
  package var boot = ""
  /// Whether topics without a `flush.messages` of their own sync before they acknowledge.
  package var syncsByDefault = false
  /// When the broker started after the cut, in milliseconds since 1970. It has a meaning only with `harmedTopics`.
  package var cutAt: Int64 = -1
  /// The topics that may have lost acknowledged records.
  package var harmedTopics: [String] = []
  private var laterFields = UnknownTags()

  /// For how long a cut is reported, unless the broker is shut down cleanly.
  package static let noticeDays: Int64 = 7

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&boot)
    try c.bool(&syncsByDefault)
    try c.int64(&cutAt)
    try c.strings(&harmedTopics)
    try c.tags(&laterFields)
  }

  /// The sorted topics that our brokers do not sync, given whether the settings of each topic ask for it. Offsets and
  /// transactions sync as soon as any topic does.
  package static func unsyncedTopics(_ syncs: [String: Bool]) -> [String] {
    let following =
      syncs.values.contains(true) ? ["__consumer_offsets", "__transaction_state", "__share_group_state"] : []
    return syncs.filter { !$0.value && !following.contains($0.key) }.keys.sorted()
  }
}

extension DescribeLogDirsResponse {
  /// Nil from Apache Kafka.
  package var power: PowerReport? {
    get { (unknownTags[10_002] as [PowerReport]).first }
    set { unknownTags[10_002] = newValue.map { [$0] } ?? [PowerReport]() }
  }
}
