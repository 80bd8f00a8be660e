/// What one broker knows of one mirror. `MirrorStatus` joins the reports of all brokers.
///
/// It travels in a tagged field of DescribeLogDirs, and only to clients that ask for it. Ages are milliseconds before
/// the report was made, so that clocks need not agree. −1 means never, or unknown.
package struct MirrorReport: WireStruct {
  package var name = ""
  /// A `MirrorState`.
  package var state = ""
  package var servers = ""
  /// The stored moment up to which everything is here. Milliseconds since 1970.
  package var completeUntil: Int64 = -1
  /// The numbers of topics and partitions in the whole mirror.
  package var topicCount: Int32 = 0
  package var partitionCount: Int32 = 0
  /// When the source last answered this broker.
  package var contactAge: Int64 = -1
  /// When all of the source's topics and partitions existed here. Only one broker knows it.
  package var topicsAge: Int64 = -1
  /// When this broker's last complete copy of groups' offsets began.
  package var groupsAge: Int64 = -1
  /// The partitions of `__consumer_offsets` that this copy covered, and how many there are.
  package var groupShards: Int32 = 0
  package var allGroupShards: Int32 = 0
  package var groupCount: Int32 = 0
  package var rightCount: Int32 = 0
  /// Groups that read in this cluster, or have read here. Their offsets are not the source's.
  package var localGroups: [String] = []
  /// Sentences about what cannot be copied, apart from single partitions.
  package var problems: [String] = []
  /// Those that this broker leads.
  package var partitions: [Partition] = []
  private var laterFields = UnknownTags()

  package init() {}

  package var details: MirrorDetails? {
    get { (laterFields[0] as [MirrorDetails]).first }
    set { laterFields[0] = newValue.map { [$0] } ?? [MirrorDetails]() }
  }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&name)
    try c.string(&state)
    try c.string(&servers)
    try c.int64(&completeUntil)
    try c.int32(&topicCount)
    try c.int32(&partitionCount)
    try c.int64(&contactAge)
    try c.int64(&topicsAge)
    try c.int64(&groupsAge)
    try c.int32(&groupShards)
    try c.int32(&allGroupShards)
    try c.int32(&groupCount)
    try c.int32(&rightCount)
    try c.strings(&localGroups)
    try c.strings(&problems)
    try c.structures(&partitions)
    try c.tags(&laterFields)
  }

  package struct Partition: WireStruct {
    package var topic = ""
    package var index: Int32 = 0
    /// A `Problem`, or empty.
    package var problemName = ""
    /// Whether the log is known to be a part of the source's.
    package var isVerified = false
    package var logEnd: Int64 = -1
    package var highWatermark: Int64 = -1
    /// The source's last known high watermark.
    package var sourceEnd: Int64 = -1
    /// When the high watermark covered all that the source's leader had committed.
    package var caughtUpAge: Int64 = -1
    /// The same, but another broker of the source has confirmed that leader since.
    package var completeAge: Int64 = -1
    /// After a stop: the records from here on may exist only in this cluster.
    package var ownFrom: Int64 = -1
    /// After a stop: where copying can continue once they are given up. −1 if the topic must be copied anew.
    package var resumeAt: Int64 = -1
    /// The last record's leader epoch.
    package var lastEpoch: Int32 = -1
    /// The producers with a copied transaction that is still open.
    package var openTransactions: [Int64] = []
    /// Those whose transaction this leader has aborted after the promotion.
    package var abortedTransactions: [Int64] = []
    private var laterFields = UnknownTags()

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.int32(&index)
      try c.string(&problemName)
      try c.bool(&isVerified)
      try c.int64(&logEnd)
      try c.int64(&highWatermark)
      try c.int64(&sourceEnd)
      try c.int64(&caughtUpAge)
      try c.int64(&completeAge)
      try c.int64(&ownFrom)
      try c.int64(&resumeAt)
      try c.int32(&lastEpoch)
      try c.int64s(&openTransactions)
      try c.int64s(&abortedTransactions)
      try c.tags(&laterFields)
    }

    package var problem: Problem? { Problem(rawValue: problemName) }
  }

  /// Why a partition needs an operator.
  package enum Problem: String, Sendable, CaseIterable {
    case diverged, overtaken, replaced, deleted, denied, unreadable
    /// The only one after which copying goes on.
    case compacted

    package var explanation: String {
      switch self {
      case .diverged: "has records that the source lacks"
      case .overtaken: "lacks records that the source has already deleted"
      case .replaced: "belongs to a topic that the source has deleted and created again"
      case .deleted: "no longer exists at the source"
      case .denied: "may not be read by the mirror's principal"
      case .unreadable: "has a batch at the source that is damaged, or older than record format 2"
      case .compacted: "may keep deleted keys, because it was behind for longer than delete.retention.ms"
      }
    }
  }

  fileprivate static let tag: UInt32 = 10_000
}

extension DescribeLogDirsRequest {
  /// Asks only for the reports of mirrors.
  package static var forMirrors: DescribeLogDirsRequest {
    var request = DescribeLogDirsRequest()
    request.unknownTags.fields = [.init(tag: MirrorReport.tag, bytes: [])]
    return request
  }

  package var wantsMirrors: Bool { unknownTags.fields.contains { $0.tag == MirrorReport.tag } }
}

extension DescribeLogDirsResponse {
  /// Nil from Apache Kafka, and from a broker that is older than mirrors.
  package var mirrors: [MirrorReport]? {
    results.isEmpty && errorCode == 0 ? unknownTags[MirrorReport.tag] as [MirrorReport] : nil
  }

  /// It names no directory. That tells it from the response of a broker that does not know the question.
  package init(mirrors: [MirrorReport]) {
    self.init()
    unknownTags[MirrorReport.tag] = mirrors
  }
}
