import Testing

@testable import Monitor

/// The verdict points to the cause, and not to things that only follow from it.
@Suite struct DiagnosisTests {
  private var cluster = Observations()
  private var health = ClusterHealth(bootstrapServers: "127.0.0.1:29092")

  @Test mutating func wrongAdvertisedAddressesAreNotDeadBrokers() {
    let observation = cluster.next {
      $0.entrance = "127.0.0.1:29092"
      $0.quorum = nil
      $0.answers = [1, 2, 3].map { .init(broker: $0, answered: false, reason: "unknown host") }
    }
    let model = health.observe(observation).model
    #expect(model.verdict.word == .unknown)
    #expect(model.verdict.sentence.contains("broker 1 at 127.0.0.1:9092: unknown host"))
    #expect(model.verdict.sentence.contains("advertised.listeners"))
    var book = AlertBook()
    #expect(book.judge(model, at: model.at).firing.map(\.name) == ["ClusterUnreachable"])
  }

  @Test(arguments: [(Int64(0), true), (60_000, false)])
  mutating func aBrokerThatOnlyTheControllerHearsMayHaveAWrongAddress(silence: Int64, isSuspected: Bool) {
    cluster.alive = [1, 3]
    let observation = cluster.next { observation in
      let at = observation.at
      for index in 0..<3 { observation.quorum?.voters[index].lastCaughtUpAt = at - (index == 1 ? silence : 0) }
    }
    #expect(
      health.observe(observation).model.verdict.sentence.contains("advertised address 127.0.0.1:9093") == isSuspected)
  }

  @Test(arguments: [3, 4])
  mutating func aReplicationFactorNeedsEnoughBrokers(factor: Int) {
    let verdict = health.observe(cluster.next { $0.replicationFactors = ["default.replication.factor": factor] }).model
      .verdict
    #expect(verdict.word == .healthy)
    #expect(verdict.sentence.contains("default.replication.factor is 4 and the cluster has 3 brokers") == (factor == 4))
  }

  @Test mutating func aBrokerThatNeverLeftIsNotComingBack() {
    _ = health.observe(cluster.next())
    cluster.alive = [3]
    cluster.controller = nil
    let model = health.observe(cluster.next()).model
    #expect(model.brokers.last?.state == .leaderElection)
    #expect(model.verdict.headline == "Brokers 1 and 2 are down. Writes are refused.")
    #expect(!model.verdict.sentence.contains("broker 3"))
  }

  @Test mutating func usersTopicsComeBeforeInternalOnes() {
    cluster.topics.append(cluster.topics[0])
    cluster.topics[1].name = "__consumer_offsets"
    cluster.alive = [1, 3]
    cluster.fence(2)
    #expect(health.observe(cluster.next()).model.troubledPartitions.first?.topic == "user-actions")
  }
}
