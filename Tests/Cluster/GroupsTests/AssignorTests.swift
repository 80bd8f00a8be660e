import Foundation
import Primitives
import ProjectFiles
import Testing

@testable import Groups

/// A group's members and topics, and what Apache Kafka assigns.
private struct Round: Decodable {
  struct Member: Decodable {
    var id: String
    var instanceId: String?
    var subscribed: [String]
    var owned: [String: [Int32]]
  }

  var assignor: String
  var topics: [String: Int]
  var members: [Member]
  var assignment: [String: [String: [Int32]]] = [:]

  func id(_ topic: String) -> TopicID {
    TopicID(high: 1, low: UInt64(topics.keys.sorted().firstIndex(of: topic) ?? 99))
  }

  func partitions(_ names: [String: [Int32]]) -> Set<TopicIDPartition> {
    Set(topics: names.map { (id($0.key), $0.value) })
  }

  /// Our targets, in the order of `members`.
  func targets() throws -> [Set<TopicIDPartition>] {
    var (facts, group) = (StatedFacts(), ConsumerGroup())
    for (name, count) in topics { facts.topics[name] = TopicFacts(id: id(name), partitionCount: count) }
    for member in members {
      var subscription = ConsumerMember.Subscription.blank
      (subscription.subscribedTopicNames, subscription.instanceId) = (member.subscribed, member.instanceId)
      group.apply(.subscription(member: member.id, subscription))
      group.apply(.target(member: member.id, partitions(member.owned)))
    }
    for change in group.newTargets(by: try #require(Assignor(rawValue: assignor)), facts) { group.apply(change) }
    return members.map { group.members[$0.id]?.target ?? [] }
  }

  func moves(to targets: [Set<TopicIDPartition>]) -> Int {
    zip(members, targets).reduce(0) { $0 + partitions($1.0.owned).subtracting($1.1).count }
  }
}

@Test func rangeIsKafkasAndUniformIsAsEvenWithoutMoreMoves() throws {
  let file = try Data(contentsOf: projectFile("Tests/Vectors/groups/assignors.json"))
  let rounds = try JSONDecoder().decode([Round].self, from: file)
  #expect(rounds.count > 20)
  for round in rounds {
    let (ours, kafkas) = (try round.targets(), round.members.map { round.partitions(round.assignment[$0.id] ?? [:]) })
    if round.assignor == "range" { #expect(ours == kafkas, "\(round)") }
    #expect(ours.map(\.count).sorted() == kafkas.map(\.count).sorted(), "\(round)")
    #expect(round.moves(to: ours) <= round.moves(to: kafkas), "\(round)")
  }
}

@Test(arguments: 0..<200 as Range<UInt64>) func uniformIsCompleteBalancedAndSticky(seed: UInt64) throws {
  var random = RandomSource(seed: seed)
  let names = ["a", "b", "c", "d"]
  var round = Round(assignor: "uniform", topics: [:], members: [])
  for name in names { round.topics[name] = Int.random(in: 1...20, using: &random) }
  for number in 0..<8 {
    let wanted = names.filter { _ in seed % 2 == 0 || random.chance(0.5) }
    round.members.append(.init(id: "m\(number)", subscribed: wanted, owned: [:]))
    let targets = try round.targets()
    // With equal subscriptions, nothing moves but what the new member gets.
    if seed % 2 == 0, number > 0 { #expect(round.moves(to: targets) == targets[number].count) }
    let read = Set(round.members.flatMap(\.subscribed))
    #expect(Set(targets.joined()).count == read.reduce(0) { $0 + (round.topics[$1] ?? 0) })
    #expect(Set(targets.joined()).count == targets.joined().count)
    for (place, target) in targets.enumerated() {
      let owned = names.map { name in (name, target.filter { $0.topic == round.id(name) }.map(\.partition.rawValue)) }
      round.members[place].owned = Dictionary(uniqueKeysWithValues: owned.filter { !$0.1.isEmpty })
      let topics = Set(round.members[place].owned.keys)
      #expect(topics.isSubset(of: round.members[place].subscribed))
      for (other, share) in zip(round.members, targets) where !topics.isDisjoint(with: other.subscribed) {
        #expect(target.count <= share.count + 1)
      }
    }
    #expect(try round.targets() == targets)
  }
}
