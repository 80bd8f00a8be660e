import ClusterHost
import CommandLineTool
import Testing

private func brokers(_ states: String...) -> [ClusterStatus.Broker] {
  states.enumerated().map { index, state in
    ClusterStatus.Broker(
      id: Int32(index + 1), processID: state == "stopped" ? nil : Int32(100 + index), state: state, host: "127.0.0.1",
      port: 9092 + index)
  }
}

private func topic(leader: Int32 = 1, inSync: [Int32] = [1, 2, 3]) -> [ClusterStatus.Topic] {
  [
    ClusterStatus.Topic(
      name: "posts",
      partitions: [ClusterStatus.Partition(id: 0, leader: leader, replicas: [1, 2, 3], inSync: inSync)])
  ]
}

@Test func leadershipsAndReplicasAreCounted() {
  let status = ClusterStatus(controller: 2, brokers: brokers("running", "running", "running"), topics: topic())
  #expect(status.brokers.map(\.leaders) == [1, 0, 0])
  #expect(status.brokers.map(\.replicas) == [1, 1, 1])
}

/// Programs depend on these names and their nesting.
@Test func theJSONHasItsPromisedShape() throws {
  var members = brokers("running", "stopped")
  members[0].metricsURL = "http://127.0.0.1:9404/metrics"
  let status = ClusterStatus(
    controller: 2, brokers: members, topics: topic(inSync: [1]))
  let verdict = ClusterStatus.Verdict(
    .degraded, sentence: "DEGRADED: broker 2 is stopped", reasons: ["a", "b"], failuresTolerated: 0)
  let json = try JSON(parsing: status.json(verdict).text())
  #expect(json["verdict"] == "degraded")
  #expect(json["reasons"] == ["a", "b"])
  #expect(json["sentence"] == "DEGRADED: broker 2 is stopped")
  #expect(json["failures_tolerated"] == 0)
  #expect(json["controller"] == 2)
  #expect(
    json["brokers"]?.array?.last == [
      "id": 2, "pid": nil, "state": "stopped", "host": "127.0.0.1", "port": 9093, "leaders": 0, "replicas": 1,
      "metrics_url": nil,
    ])
  #expect(json["brokers"]?.array?.first?["metrics_url"] == "http://127.0.0.1:9404/metrics")
  #expect(
    json["topics"] == [["name": "posts", "partitions": [["id": 0, "leader": 1, "replicas": [1, 2, 3], "isr": [1]]]]])
}
