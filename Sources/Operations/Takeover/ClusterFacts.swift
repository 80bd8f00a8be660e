import Mirroring
import Primitives
import Security
import Settings
import Wire

/// What a procedure has seen of one cluster. Apart from `topics`, it has only the mirror's topics and groups.
package struct ClusterFacts {
  /// Each fills the properties of its name.
  package enum Aspect {
    case statuses, definitions, starts, ends, copiedEnds, groups, transactions, producers, users
    /// As any broker knows them.
    case marks, rights
    /// As all living brokers know them. It waits while they disagree.
    case agreedMarks, agreedRights
    /// Also the groups that the mirror leaves out.
    case allGroups
    /// Needs `rights`.
    case hiddenTopics
  }

  enum Rights: Equatable {
    case entries(Set<AccessControlEntry>)
    case noAuthorizer
    case invisible

    var all: Set<AccessControlEntry>? { if case .entries(let entries) = self { entries } else { nil } }
  }

  package struct Group {
    var id: String
    var coordinator: String
    var hasMembers: Bool
    /// Nil if the login may not read them.
    var offsets: [TopicPartition: Int64]?
    /// Whether an open transaction has offsets of this group.
    var isUnstable = false
  }

  /// One that has not ended, as its coordinator knows it.
  package struct Transaction {
    var coordinator: String
    var state: DescribeTransactionsResponse.TransactionState
  }

  /// A producer with an open transaction in a copy.
  struct OpenProducer: Hashable {
    var place: TopicPartition
    var id: Int64
    /// Tells its transactions apart. Nil if the login may not know it.
    var firstOffset: Int64?
  }

  var id = ""
  /// The addresses of the living brokers.
  var brokers: [Int32: String] = [:]
  var topics: [String: MetadataResponse.MetadataResponseTopic] = [:]
  /// Nil for Apache Kafka, and if a broker is older than mirrors.
  var statuses: [MirrorStatus]?
  var definitions: [MirrorDefinition] = []
  /// Those that have ended, also deleted ones. They come with the definitions.
  var endedMirrors: [MirrorDefinition] = []
  /// The ids of other clusters' topics whose promoted copies were deleted here. It comes with the definitions. Nil if
  /// the login may not read them.
  var deletedOriginals: Set<String>?
  /// Those with a password in the metadata. Nil if the cluster does not tell them.
  var users: Set<String>?
  var marks: [String: MirrorMark] = [:]
  /// It comes with the marks.
  var compactedTopics: Set<String> = []
  var starts: [TopicPartition: Int64] = [:]
  /// The leaders' log end offsets, with records that are not committed yet.
  var ends: [TopicPartition: Int64] = [:]
  /// Where the copied records of a promoted partition end. Partitions without a leader are missing.
  var copiedEnds: [TopicPartition: Int64] = [:]
  var rights = Rights.invisible
  /// Names and patterns of topics that the login could not see if they existed.
  var hiddenTopics: [String] = []
  /// Sorted. Nil if the login may not list them.
  var groups: [Group]?
  var transactions: [Transaction] = []
  var producers: [OpenProducer] = []

  var addresses: [String] { brokers.sorted { $0.key < $1.key }.map(\.value) }

  func status(of mirror: String) -> MirrorStatus? { statuses?.first { $0.name == mirror } }

  /// Tells the mirror's topics from others. A copy stays one when the filters become narrower.
  func scope(of mirror: MirrorDefinition) -> (String) -> Bool {
    let copies = Set(status(of: mirror.name)?.partitions.map(\.topic) ?? []).union(topics(.following, of: mirror.name))
    return { copies.contains($0) || mirror.copies(topic: $0) }
  }

  /// Sorted.
  func topics(where isMeant: (String) -> Bool) -> [String] {
    topics.filter { !$0.value.isInternal && isMeant($0.key) }.keys.sorted()
  }

  /// Sorted.
  func topics(_ role: MirrorMark.Role, of mirror: String) -> [String] {
    topics { marks[$0]?.role == role && marks[$0]?.mirror == mirror }
  }

  func partitions(of names: [String]) -> [TopicPartition] {
    names.flatMap { name in
      (topics[name]?.partitions ?? []).map { TopicPartition(name, PartitionID($0.partitionIndex)) }
    }
  }

  func leader(of place: TopicPartition) -> (address: String, epoch: Int32)? {
    let index = Int(place.partition.rawValue)
    guard let rows = topics[place.topic]?.partitions, rows.indices.contains(index) else { return nil }
    return brokers[rows[index].leaderId].map { ($0, rows[index].leaderEpoch) }
  }
}

extension Sequence<AccessControlEntry> {
  /// In an order that is the same in every process.
  var ordered: [AccessControlEntry] { map { ($0.summary, $0) }.sorted { $0.0 < $1.0 }.map(\.1) }
}
