import Primitives
import Settings

/// Gives topics more replicas while clients write to them. It never removes a replica.
///
/// Each step follows from the cluster's layout alone. So the plan can be interrupted and begun again at any time.
///
/// 1. New topics get the factor, so that none is left behind.
/// 2. A topic that asks for more in-sync replicas than it has replicas is set to what it has. Nothing changes by that,
///    but new replicas would count at once, and writes would stop until they are copied.
/// 3. The replicas are added and copied.
/// 4. `min.insync.replicas` rises: first the default, and then that of topics which have their own.
package struct ReplicationPlan: Sendable {
  package struct Change: Equatable, Sendable {
    /// Nil for the defaults of all brokers.
    package let topic: String?
    package let setting: String
    package let value: Int
  }

  package struct Addition: Equatable, Sendable {
    package let topic: String
    package let partition: Int32
    package let kept: [Int32]
    package let added: [Int32]
  }

  package enum Step: Equatable, Sendable {
    case change([Change])
    case add([Addition])
    /// So many partitions still lack a replica that is in sync.
    case wait(partitions: Int)
    /// Why the plan cannot go on.
    case blocked(String)
    case done
  }

  package let factor: Int
  package let minInSync: Int
  /// Empty for all topics, and for those that are created later.
  package let names: Set<String>

  /// The most partitions that are copied at a time, and the most topics in one request.
  private static let most = 500

  /// Without a factor, it is three, or less if there are fewer brokers. Half of the replicas, rounded up, must be in sync.
  package init(for layout: ClusterLayout, factor: Int? = nil, names: Set<String> = []) {
    self.factor = factor ?? max(1, min(3, layout.takers.count), layout.defaults.raisedFactor)
    minInSync = (self.factor + 1) / 2
    self.names = names
  }

  /// The topics that have too few replicas, or acknowledge writes with too few.
  package func weakTopics(in layout: ClusterLayout) -> [ClusterLayout.Topic] {
    topics(in: layout).filter { $0.factor < factor || $0.minInSync ?? minInSync < minInSync }
  }

  package func hasWeakDefaults(_ layout: ClusterLayout) -> Bool {
    names.isEmpty && (layout.defaults.factor < factor || layout.defaults.minInSync < minInSync)
  }

  package func next(in layout: ClusterLayout) -> Step {
    let topics = topics(in: layout)
    if let obstacle = obstacle(topics, layout) { return .blocked(obstacle) }
    if names.isEmpty, layout.defaults.raisedFactor != factor {
      return .change([Change(topic: nil, setting: NodeSettings.replicationFactor.name, value: factor)])
    }
    var strict = topics.filter { $0.factor < factor && $0.minInSync ?? 1 > $0.factor }
    if flaw("new replicas are required before they are copied") { strict = [] }
    if !strict.isEmpty {
      return .change(strict.prefix(Self.most).map { minimum($0.factor, of: $0.name) })
    }
    let partitions = topics.flatMap(\.partitions)
    let room = Self.most - partitions.count { $0.target != nil }
    if room > 0, case let additions = additions(in: layout), !additions.isEmpty {
      return .add(Array(additions.prefix(room)))
    }
    let incomplete = partitions.count { min($0.replicas.count, $0.inSync.count) < factor }
    if incomplete > 0 { return .wait(partitions: incomplete) }
    if names.isEmpty, layout.defaults.minInSync < minInSync { return .change([minimum(minInSync, of: nil)]) }
    let weak = weakTopics(in: layout).prefix(Self.most)
    return weak.isEmpty ? .done : .change(weak.map { minimum(minInSync, of: $0.name) })
  }

  /// The new replicas of all partitions that are not moving. They go to the racks, and then to the machines, that have
  /// the fewest of the partition's replicas. Among those, the broker with the fewest replicas is chosen.
  package func additions(in layout: ClusterLayout) -> [Addition] {
    var loads: [Int32: Int] = [:]
    for partition in layout.topics.lazy.flatMap(\.partitions) {
      for id in partition.target ?? partition.replicas { loads[id, default: 0] += 1 }
    }
    var additions: [Addition] = []
    for topic in topics(in: layout) {
      for partition in topic.partitions where partition.target == nil && partition.replicas.count < factor {
        var replicas = partition.replicas
        while replicas.count < factor, let id = Self.bestTaker(beside: replicas, layout.takers, loads) {
          replicas.append(id)
          loads[id, default: 0] += 1
        }
        let added = Array(replicas.dropFirst(partition.replicas.count))
        additions.append(
          Addition(topic: topic.name, partition: partition.index, kept: partition.replicas, added: added))
      }
    }
    return additions
  }

  private static func bestTaker(beside replicas: [Int32], _ takers: [ClusterLayout.Broker], _ loads: [Int32: Int])
    -> Int32?
  {
    let holders = takers.filter { replicas.contains($0.id) }
    func rank(_ broker: ClusterLayout.Broker) -> (Int, Int, Int) {
      let inRack = holders.count { $0.rack != nil && $0.rack == broker.rack }
      return (inRack, holders.count { $0.machine == broker.machine }, loads[broker.id] ?? 0)
    }
    return takers.filter { !replicas.contains($0.id) }.min { rank($0) < rank($1) }?.id
  }

  private func topics(in layout: ClusterLayout) -> [ClusterLayout.Topic] {
    layout.topics.filter { names.isEmpty || names.contains($0.name) }
  }

  private func minimum(_ value: Int, of topic: String?) -> Change {
    Change(topic: topic, setting: Setting.minInsyncReplicas.name, value: value)
  }

  private func obstacle(_ topics: [ClusterLayout.Topic], _ layout: ClusterLayout) -> String? {
    if layout.takers.count < factor {
      return "\(factor) replicas need \(factor) running brokers, and the cluster has \(layout.takers.count)"
    }
    for topic in topics {
      if topic.minInSync == nil { return "the settings of \(topic.name) cannot be read" }
      if let offline = topic.partitions.first(where: \.inSync.isEmpty) {
        return "\(topic.name)-\(offline.index) has no leader to replicate from"
      }
    }
    return nil
  }
}
