import Metadata
import Primitives

/// Distributes new partitions evenly over racks and brokers. Each round starts at another broker, so leaders and
/// replicas are balanced. A partition never has two replicas on one broker, and none in the same rack as long as there
/// are other racks. Within that rule, its replicas are spread over the machines.
///
/// This follows the idea of Kafka's StripedReplicaPlacer (KIP-631), but gives other assignments. A fenced broker may
/// get replicas, after the active ones, but never becomes leader.
struct ReplicaPlacer {
  struct Failure: Error {
    var message: String
  }

  private let brokerCount: Int
  /// Active brokers, which may lead.
  private let leaders: [BrokerID]
  private let all: [BrokerID]
  private let racks: [BrokerID: String?]
  /// A number for the machine of each of `all`.
  private let machines: [Int]

  /// The replicas that each of `all` has already.
  private let replicaCounts: [Int]

  init(brokers: [BrokerRegistration], replicaCount: (BrokerID) -> Int) {
    brokerCount = brokers.count
    leaders = brokers.filter(\.isActive).map(\.id)
    all = Self.interleavedByRack(brokers)
    replicaCounts = all.map(replicaCount)
    racks = Dictionary(brokers.map { ($0.id, $0.rack) }, uniquingKeysWith: { a, _ in a })
    let hosts = all.map { id in brokers.first { $0.id == id }?.machine }
    machines = hosts.map { hosts.firstIndex(of: $0) ?? 0 }
  }

  func place(
    partitions: Int, startingAt first: Int = 0, replicationFactor: Int, random: inout RandomSource
  ) -> Result<[[BrokerID]], Failure> {
    if replicationFactor > brokerCount {
      return .failure(
        Failure(
          message: "The target replication factor of \(replicationFactor) cannot be reached because only "
            + "\(brokerCount) broker(s) are registered or some brokers have all their log directories cordoned."))
    }
    guard !leaders.isEmpty else {
      return .failure(
        Failure(message: "All brokers are currently fenced, or have all their log directories cordoned."))
    }
    let start = Int.random(in: 0..<leaders.count, using: &random)
    // A topic can have thousands of partitions. So here a broker is its place in `all`, not a key that must be hashed.
    let order = (leaders[start...] + leaders[..<start]).compactMap { all.firstIndex(of: $0) }
    let isActive = all.indices.map { order.contains($0) }
    let racks: [String?] = all.map { self.racks[$0] ?? nil }
    var load = [Int](repeating: 0, count: all.count)
    var result: [[BrokerID]] = []
    result.reserveCapacity(partitions)
    for index in 0..<partitions {
      let position = (first + index) % order.count
      var replicas = [order[position]]
      // Prefer active brokers, then racks without a replica, then machines with fewer replicas of this partition, then
      // brokers with fewer replicas of this topic, and of all.
      let shift = (first + index) / order.count + position + 1
      while replicas.count < replicationFactor {
        var best: Int?
        var bestScore = (2, 2, Int.max, Int.max, Int.max)
        for step in all.indices {
          let candidate = (step + shift) % all.count
          if replicas.contains(candidate) { continue }
          let isRackUsed = racks[candidate] != nil && replicas.contains { racks[$0] == racks[candidate] }
          let neighbours = replicas.count { machines[$0] == machines[candidate] }
          let score = (
            isActive[candidate] ? 0 : 1, isRackUsed ? 1 : 0, neighbours, load[candidate], replicaCounts[candidate]
          )
          if score < bestScore {
            bestScore = score
            best = candidate
          }
        }
        guard let best else { break }
        replicas.append(best)
      }
      for replica in replicas { load[replica] += 1 }
      result.append(replicas.map { all[$0] })
    }
    return .success(result)
  }

  private static func interleavedByRack(_ brokers: [BrokerRegistration]) -> [BrokerID] {
    var byRack: [String: [BrokerID]] = [:]
    for broker in brokers { byRack[broker.rack ?? "", default: []].append(broker.id) }
    let lists = byRack.sorted { $0.key < $1.key }.map(\.value)
    let longest = lists.map(\.count).max() ?? 0
    return (0..<longest).flatMap { round in lists.compactMap { round < $0.count ? $0[round] : nil } }
  }
}
