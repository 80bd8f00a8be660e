import Primitives
import Wire

/// The data loss that a broker knows of, and the state of its disk. It travels beside its ``PowerReport``.
package struct StorageReport: WireStruct {
  package var losses = LossSet()
  package var underRepair: [DataLoss] = []
  /// Whether the broker refuses writes for lack of space.
  package var isDiskFull = false
  private var laterFields = UnknownTags()

  fileprivate static let tag: UInt32 = 10_010

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structure(&losses)
    try c.structures(&underRepair)
    try c.bool(&isDiskFull)
    try c.tags(&laterFields)
  }
}

extension DescribeLogDirsResponse {
  /// Nil from Apache Kafka.
  package var storage: StorageReport? {
    get { (unknownTags[StorageReport.tag] as [StorageReport]).first }
    set { unknownTags[StorageReport.tag] = newValue.map { [$0] } ?? [StorageReport]() }
  }
}

extension DescribeLogDirsRequest {
  private static let lossQueryTag: UInt32 = 10_011

  /// Asks only for the lost ranges of one topic. This requires DESCRIBE on that topic instead of the cluster.
  package init(lossesOf topic: String) {
    self.init()
    var row = DescribableLogDirTopic()
    row.topic = topic
    topics = [row]
    unknownTags.fields = [.init(tag: Self.lossQueryTag, bytes: [])]
  }

  /// The topic of a request that `init(lossesOf:)` has made.
  package var topicOfLossQuery: String? {
    unknownTags.fields.contains { $0.tag == Self.lossQueryTag } ? topics?.first?.topic : nil
  }

  /// Reported losses that the broker is to forget before it responds. This requires ALTER on the cluster.
  package var acknowledgedLosses: [LossSet.Version] {
    get { unknownTags[StorageReport.tag] }
    set { unknownTags[StorageReport.tag] = newValue }
  }
}
