import ClusterQueries
import Mirroring
import Primitives
import Security
import Settings
import Wire

/// What a procedure has seen of one cluster. Apart from `topics`, it has only the mirror's topics and groups.
package struct ClusterFacts {
  /// A question to a cluster. Each fills the properties of its name.
  package enum Aspect {
    case statuses, definitions, starts, ends, copiedEnds, groups, transactions, producers, users
    /// The marks or ACLs as any broker knows them.
    case marks, rights
    /// The same as all living brokers know them. It waits while they disagree.
    case agreedMarks, agreedRights
    /// The groups, with those that the mirror leaves out.
    case allGroups
    case servesShareGroups
    /// The topics that the login may not see. Look at `rights` first.
    case hiddenTopics
  }

  /// A producer with an open transaction in a copy.
  struct OpenProducer: Hashable {
    var place: TopicPartition
    var id: Int64
    /// Where the transaction begins, which tells it from later ones. Nil if the login may not know it.
    var firstOffset: Int64?
  }

  var metadata = ClusterMetadata()
  /// The status of each mirror. Nil for Apache Kafka, and if a broker is older than mirrors.
  var statuses: [MirrorStatus]?
  var definitions: [MirrorDefinition] = []
  /// The mirrors that have ended, also deleted ones. They come with the definitions.
  var endedMirrors: [MirrorDefinition] = []
  /// The ids of other clusters' topics whose promoted copies were deleted here. It comes with the definitions. Nil if
  /// the login may not read them.
  var deletedOriginals: Set<String>?
  /// The users with a password in the metadata. Nil if the cluster does not tell them.
  var users: Set<String>?
  var marks: [String: MirrorMark] = [:]
  /// The topics with `cleanup.policy=compact`. They come with the marks.
  var compactedTopics: Set<String> = []
  var starts: [TopicPartition: Int64] = [:]
  /// The leaders' log end offsets, with records that are not committed yet.
  var ends: [TopicPartition: Int64] = [:]
  /// Where the copied records of a promoted partition end. Partitions without a leader are missing.
  var copiedEnds: [TopicPartition: Int64] = [:]
  var rights = ClusterRights.invisible
  /// Names and patterns of topics that the login could not see if they existed.
  var hiddenTopics: [String] = []
  /// The groups, sorted. Nil if the login may not list them.
  var groups: [GroupFacts]?
  var servesShareGroups = true
  var transactions: [TransactionFacts] = []
  var producers: [OpenProducer] = []

  var id: String { metadata.id }
  var topics: [String: ClusterMetadata.Topic] { metadata.topics }

  func status(of mirror: String) -> MirrorStatus? { statuses?.first { $0.name == mirror } }

  /// Tells the mirror's topics from others. A copy stays one when the filters become narrower.
  func scope(of mirror: MirrorDefinition) -> (String) -> Bool {
    let copies = Set(status(of: mirror.name)?.partitions.map(\.topic) ?? []).union(topics(.following, of: mirror.name))
    return { copies.contains($0) || mirror.copies(topic: $0) }
  }

  /// The names of these topics, sorted, without internal ones.
  func topics(where isMeant: (String) -> Bool) -> [String] {
    topics.filter { !$0.value.isInternal && isMeant($0.key) }.keys.sorted()
  }

  /// The topics that this mirror has marked with this role, sorted.
  func topics(_ role: MirrorMark.Role, of mirror: String) -> [String] {
    topics { marks[$0]?.role == role && marks[$0]?.mirror == mirror }
  }

  func partitions(of names: [String]) -> [TopicPartition] { metadata.partitions(of: names) }
}

extension Sequence<AccessControlEntry> {
  /// The entries in an order that is the same in every process.
  var ordered: [AccessControlEntry] { map { ($0.summary, $0) }.sorted { $0.0 < $1.0 }.map(\.1) }
}
