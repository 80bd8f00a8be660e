import Primitives
import Redundancy

/// What a power loss would do to the cluster's records, and what the last one may have done.
public struct PowerView: Codable, Sendable, Equatable {
  /// A power loss that no replica of some partitions has survived with its page cache.
  public struct Outage: Codable, Sendable, Equatable {
    /// When the brokers started again.
    public var at: Int64
    /// The topics that did not sync, and so may have lost acknowledged records.
    public var topics: [String]
  }

  /// Whether all brokers run on one machine. Absent if unknown.
  public var isOneMachine: Bool?
  /// The topics that acknowledge records before they are on disk. Absent if unknown.
  public var unsyncedTopics: [String]?
  /// Absent if no broker reports one. Apache Kafka never does.
  public var cut: Outage?
  /// Describes the shared machine, the fsync settings, and what to do after a power loss. Empty if there is nothing to
  /// say.
  public var sentence = ""
}

extension PowerView {
  /// The `flush.messages` of a topic, as one broker has described it.
  struct SyncRule: Sendable, Equatable {
    var syncs: Bool
    /// Otherwise it is that broker's default, and other brokers may have another one.
    var isOwn: Bool
    /// Then a replica that lacks records may lead if it returns first, although the others have fsynced them.
    var allowsUncleanElection = false
  }

  /// `brokers`: all that are expected, also those that are down.
  init(_ observation: ClusterObservation, brokers: [Int32]) {
    let boots = observation.power.compactMapValues { $0.boot.isEmpty ? nil : $0.boot }
    let local = Set(observation.processes?.map(\.broker) ?? [])
    if Set(boots.values).count > 1 {
      isOneMachine = false
    } else if !brokers.isEmpty, brokers.allSatisfy(local.contains) || brokers.allSatisfy({ boots[$0] != nil }) {
      isOneMachine = true
    }
    unsyncedTopics = Self.unsyncedTopics(observation)
    cut = Outage(observation)
    let machine = isOneMachine == true ? "All replicas are on one machine." : nil
    let hasTopics = observation.metadata?.topics.isEmpty == false
    sentence = [machine, hasTopics ? risk(observation.syncRules) : nil, cut == nil ? nil : Outage.advice].compactMap(
      \.self
    ).joined(
      separator: " ")
  }

  private static func unsyncedTopics(_ observation: ClusterObservation) -> [String]? {
    guard let topics = observation.metadata?.topics else { return nil }
    let allSyncByDefault = observation.power.values.allSatisfy(\.syncsByDefault)
    var syncs: [String: Bool] = [:]
    for topic in topics {
      guard let rule = observation.syncRules[topic.name] else { return nil }
      syncs[topic.name] = rule.syncs && (rule.isOwn || allSyncByDefault)
    }
    let areOurs = observation.answers.allSatisfy { !$0.answered || observation.power[$0.broker] != nil }
    return areOurs ? PowerReport.unsyncedTopics(syncs) : syncs.filter { !$0.value }.keys.sorted()
  }

  private func risk(_ rules: [String: SyncRule]) -> String? {
    guard let topics = unsyncedTopics else { return nil }
    let loss = "A power failure\(isOneMachine == true ? "" : " of all replicas") can lose acknowledged records, because"
    guard topics.isEmpty else {
      return "\(loss) \(Phrase.topics(topics)) \(topics.count == 1 ? "does" : "do") not fsync (flush.messages)."
    }
    let unclean = rules.filter(\.value.allowsUncleanElection).keys.sorted()
    guard unclean.isEmpty else { return "\(loss) unclean.leader.election.enable is on for \(Phrase.topics(unclean))." }
    return "A power failure loses no record acknowledged with acks=all, because all topics fsync."
  }
}

extension PowerView.Outage {
  init?(_ observation: ClusterObservation) {
    let harmed = observation.power.values.filter { !$0.harmedTopics.isEmpty }
    guard let at = harmed.map(\.cutAt).max() else { return nil }
    self.init(at: at, topics: Set(harmed.flatMap(\.harmedTopics)).sorted())
  }

  var text: String {
    "acknowledged records of \(Phrase.topics(topics)) may have been lost in a power failure before "
      + Timestamp.wholeSeconds(milliseconds: at)
  }

  /// What the operator can do, and how the notice ends.
  static let advice =
    "After the power failure, compare the newest records with what the producers sent. Its notice "
    + "ends after \(PowerReport.noticeDays) days, or when each broker has been shut down cleanly and started again."
}
