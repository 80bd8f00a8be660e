import Primitives

/// What a shard reads of the cluster's metadata. The answers do not change while it handles an event.
public protocol ClusterFacts: Sendable {
  /// Changes whenever any of the answers may have changed.
  var version: Int64 { get }
  func topic(named name: String) -> TopicFacts?
  func name(of topic: TopicID) -> String?
  /// The settings that an operator has given this group.
  func settings(ofGroup id: String) -> [String: String]
}

public struct TopicFacts: Sendable, Equatable {
  public var id: TopicID
  public var partitionCount: Int

  public init(id: TopicID, partitionCount: Int) {
    self.id = id
    self.partitionCount = partitionCount
  }
}

/// Facts that are given as values. Without any, it is a cluster without topics.
public struct StatedFacts: ClusterFacts {
  public var topics: [String: TopicFacts] = [:] { didSet { version += 1 } }
  public var groupSettings: [String: [String: String]] = [:]
  public private(set) var version: Int64 = 0

  public init() {}

  public func topic(named name: String) -> TopicFacts? { topics[name] }
  public func name(of topic: TopicID) -> String? { topics.first { $0.value.id == topic }?.key }
  public func settings(ofGroup id: String) -> [String: String] { groupSettings[id] ?? [:] }
}

/// The topics that a member's regular expression matches, and that the member may see. The shell finds them.
public struct MatchedTopics: Sendable, Equatable {
  public var expression: String
  /// Sorted.
  public var topics: [String]
  /// The shell's number for the topics and ACLs that it has looked at.
  public var version: Int

  public init(expression: String, topics: [String], version: Int) {
    self.expression = expression
    self.topics = topics
    self.version = version
  }
}
