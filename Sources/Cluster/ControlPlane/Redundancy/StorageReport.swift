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
  /// Nil from Apache Kafka, and from releases before 0.6.
  package var storage: StorageReport? {
    get { (unknownTags[StorageReport.tag] as [StorageReport]).first }
    set { unknownTags[StorageReport.tag] = newValue.map { [$0] } ?? [StorageReport]() }
  }
}

extension DescribeLogDirsRequest {
  /// Reported losses that the broker is to forget before it responds. This requires ALTER on the cluster.
  package var acknowledgedLosses: [LossSet.Version] {
    get { unknownTags[StorageReport.tag] }
    set { unknownTags[StorageReport.tag] = newValue }
  }
}
