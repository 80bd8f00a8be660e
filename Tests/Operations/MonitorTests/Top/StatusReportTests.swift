import JSON
import KafkaClient
import Testing

@testable import Monitor

struct StatusReportTests {
  var cluster = Observations()
  var health = ClusterHealth(bootstrapServers: "127.0.0.1:9092")

  private mutating func report(
    local: [StatusReport.Broker] = [], _ change: (inout ClusterObservation) -> Void = { _ in }
  ) -> StatusReport {
    let observation = cluster.next(change)
    return StatusReport(health.observe(observation).model, metadata: observation.metadata, local: local)
  }

  /// Programs depend on these names and their nesting.
  @Test mutating func theJSONHasItsPromisedShape() {
    cluster.alive.remove(2)
    cluster.fence(2)
    let first = StatusReport.Broker(
      broker: 1, processID: 100, state: "running", metricsURL: "http://m", address: .init("127.0.0.1:9092"))
    let members = report(local: [first]).members(dashboardURL: nil)
    let names = "verdict reasons sentence failures_tolerated controller dashboard_url brokers topics"
    let later =
      " share_groups racks rack_failures_tolerated voters controllers moves"
      + " mirrors lost_replicas data_loss topics_without_spare machine_failures_tolerated"
      + " one_machine unsynced_topics power_cut"
    #expect(members.map(\.0).joined(separator: " ") == names + later)
    let json = JSON.object(members)
    #expect(json["verdict"] == "degraded" && json["sentence"]?.string?.hasPrefix("DEGRADED") == true)
    #expect(json["reasons"]?.array?.first?.string?.contains("broker 2") == true)
    #expect(json["failures_tolerated"] == 0 && json["controller"] == 1)
    let brokers = """
      [{"id": 1, "pid": 100, "state": "running", "host": "127.0.0.1", "port": 9092, "leaders": 1, "replicas": 3, \
      "metrics_url": "http://m", "rack": null, "standing": null}, \
      {"id": 2, "pid": null, "state": "stopped", "host": "", "port": 0, "leaders": 0, "replicas": 3, \
      "metrics_url": null, "rack": null, "standing": null}, \
      {"id": 3, "pid": null, "state": "running", "host": "127.0.0.1", "port": 9094, "leaders": 2, "replicas": 3, \
      "metrics_url": null, "rack": null, "standing": null}]
      """
    #expect(json["brokers"]?.text() == brokers)
    let topic = json["topics"]?.array?.first
    #expect(topic?["name"] == "user-actions")
    let partition = topic?["partitions"]?.array?.first
    #expect(partition?.text() == #"{"id": 0, "leader": 1, "replicas": [1, 2, 3], "isr": [1, 3]}"#)
  }

  @Test mutating func aProcessThatIsNoMemberIsStarting() {
    cluster.fence(2)
    let second = StatusReport.Broker(broker: 2, processID: 7, state: "running", metricsURL: nil)
    #expect(report(local: [second]).brokers.map(\.state) == ["running", "starting", "running"])
  }

  /// Silence does not prove that the cluster is down: the fault may be in the network.
  @Test mutating func aSilentClusterIsUnknown() {
    cluster.silent = [1, 2, 3]
    let status = report()
    #expect(JSON.object(status.members(dashboardURL: nil))["verdict"] == "unknown")
    #expect(status.text(coloured: false, listing: "").hasPrefix("UNKNOWN: no broker answers"))
  }

  @Test mutating func addressesOfIPv6HaveBrackets() {
    let status = report { $0.metadata?.brokers[0].address = ServerAddress(host: "::1", port: 9092) }
    #expect(status.text(coloured: false, listing: "").contains(" [::1]:9092 "))
    #expect(JSON.object(status.members(dashboardURL: nil))["brokers"]?.array?.first?["host"] == "::1")
  }
}
