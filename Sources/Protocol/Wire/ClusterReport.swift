import Primitives

/// What the active controller knows of the nodes, their loads and the moves of replicas.
///
/// It travels in a tagged field of ListPartitionReassignments, and only to clients that ask for it.
package struct ClusterReport: WireStruct {
  /// Sorted by id, with the removed ones.
  package var nodes: [Node] = []
  /// The reassignments under way, or the first of them.
  package var moves: [Move] = []
  /// `off`, `balanced`, `planning`, `moving` or `waiting`.
  package var balancing = ""
  /// Why the balancer waits, or why a node cannot be emptied. Empty if nothing is in the way.
  package var obstacle = ""
  /// Since the present series of moves began.
  package var movesDone: Int32 = 0
  /// Under way or planned.
  package var movesLeft: Int32 = 0
  package var bytesDone: Int64 = 0
  package var bytesLeft: Int64 = 0
  /// The mean speed so far.
  package var bytesPerSecond: Int64 = 0
  /// An estimate.
  package var secondsLeft: Int64 = 0
  /// Whether the voters are those in `controller.quorum.voters`.
  package var hasFixedVoters = false
  private var laterFields = UnknownTags()

  /// The partitions whose only replica is missing, because its broker has started with another disk.
  package var losses: [Loss] {
    get { laterFields[0] }
    set { laterFields[0] = newValue }
  }

  /// What new topics get. Nil from a controller that is older than this field.
  package var defaults: Defaults? {
    get { (laterFields[1] as [Defaults]).first }
    set { laterFields[1] = newValue.map { [$0] } ?? [] }
  }

  package init() {}

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.structures(&nodes)
    try c.structures(&moves)
    try c.string(&balancing)
    try c.string(&obstacle)
    try c.int32(&movesDone)
    try c.int32(&movesLeft)
    try c.int64(&bytesDone)
    try c.int64(&bytesLeft)
    try c.int64(&bytesPerSecond)
    try c.int64(&secondsLeft)
    try c.bool(&hasFixedVoters)
    try c.tags(&laterFields)
  }

  package struct Node: WireStruct {
    package var id: Int32 = 0
    /// `joining`, `active`, `draining` or `removed`.
    package var standing = ""
    /// Without a role, the id is only reserved.
    package var isBroker = false
    package var isController = false
    package var isVoter = false
    package var isActiveController = false
    /// A broker is not fenced, and a controller follows the quorum.
    package var isLive = false
    package var rack: String?
    package var host = ""
    package var controllerHost = ""
    package var controllerPort: UInt16 = 0
    /// Different for each start of its process.
    package var incarnation = UUID128.zero
    package var replicas: Int32 = 0
    package var leaders: Int32 = 0
    /// Replicas that are not in sync, apart from those that are being added.
    package var replicasBehind: Int32 = 0
    package var bytes: Int64 = 0
    /// What is written to its replicas.
    package var bytesPerSecond: Int64 = 0
    /// 0 if unknown.
    package var diskBytes: Int64 = 0
    package var freeBytes: Int64 = 0
    private var laterFields = UnknownTags()

    /// Whether the broker has asked to be fenced because its disk does not respond.
    package var isDiskHung: Bool {
      get { laterFields.fields.contains { $0.tag == 0 } }
      set {
        laterFields.fields = (newValue ? [.init(tag: 0, bytes: [])] : []) + laterFields.fields.filter { $0.tag != 0 }
      }
    }

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&id)
      try c.string(&standing)
      try c.bool(&isBroker)
      try c.bool(&isController)
      try c.bool(&isVoter)
      try c.bool(&isActiveController)
      try c.bool(&isLive)
      try c.nullableString(&rack)
      try c.string(&host)
      try c.string(&controllerHost)
      try c.uint16(&controllerPort)
      try c.uuid(&incarnation)
      try c.int32(&replicas)
      try c.int32(&leaders)
      try c.int32(&replicasBehind)
      try c.int64(&bytes)
      try c.int64(&bytesPerSecond)
      try c.int64(&diskBytes)
      try c.int64(&freeBytes)
      try c.tags(&laterFields)
    }
  }

  package struct Move: WireStruct {
    package var topic = ""
    package var partition: Int32 = 0
    package var from: [Int32] = []
    package var to: [Int32] = []
    /// The size of the leader's log.
    package var bytes: Int64 = 0
    package var bytesCopied: Int64 = 0
    private var laterFields = UnknownTags()

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.string(&topic)
      try c.int32(&partition)
      try c.int32s(&from)
      try c.int32s(&to)
      try c.int64(&bytes)
      try c.int64(&bytesCopied)
      try c.tags(&laterFields)
    }
  }

  package struct Loss: WireStruct {
    package var broker: Int32 = 0
    package var topic = ""
    package var partitions: [Int32] = []
    private var laterFields = UnknownTags()

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&broker)
      try c.string(&topic)
      try c.int32s(&partitions)
      try c.tags(&laterFields)
    }
  }

  package struct Defaults: WireStruct {
    package var replicas: Int32 = 0
    /// `streamsocial.replication.factor`, or 0 if it is not set.
    package var raisedReplicas: Int32 = 0
    package var minInSync: Int32 = 0
    /// The brokers that take no new replicas, because they are cordoned or draining.
    package var closedBrokers: [Int32] = []
    private var laterFields = UnknownTags()

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&replicas)
      try c.int32(&raisedReplicas)
      try c.int32(&minInSync)
      try c.int32s(&closedBrokers)
      try c.tags(&laterFields)
    }
  }

  /// Nodes that advertise the same host count as one machine, and so as one failure.
  package static func machine(ofHost host: String) -> String {
    ["localhost", "::1"].contains(host.lowercased()) ? "127.0.0.1" : host.lowercased()
  }

  fileprivate static let tag: UInt32 = 10_000
}

extension ListPartitionReassignmentsRequest {
  package var wantsReport: Bool {
    get { unknownTags.fields.contains { $0.tag == ClusterReport.tag } }
    set { unknownTags.fields = newValue ? [.init(tag: ClusterReport.tag, bytes: [])] : [] }
  }
}

extension ListPartitionReassignmentsResponse {
  /// Nil from Apache Kafka, and from a controller that is older than this field.
  package var report: ClusterReport? {
    get { (unknownTags[ClusterReport.tag] as [ClusterReport]).first }
    set { unknownTags[ClusterReport.tag] = newValue.map { [$0] } ?? [] }
  }
}
