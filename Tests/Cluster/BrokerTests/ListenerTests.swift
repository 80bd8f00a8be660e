import Settings
import Testing

@testable import Broker
@testable import NodeConfiguration

/// Listeners and voters mean what they mean to Kafka.
@Suite struct ListenerTests {
  @Test func caseBlanksAndRepetitionsDoNotMatter() throws {
    let configuration = try nodeSettings(
      """
      listeners=outer://:1 , inner://[::1]:3, controller://127.0.0.1:2,outer://:1
      advertised.listeners=Outer://kafka.example.com:443,INNER://[0:0:0:0:0:0:0:1]:3
      listener.security.protocol.map=OUTER : plaintext, inner:PLAINTEXT,
      inter.broker.listener.name=Inner
      """)
    #expect(configuration.clientListeners.map(\.host) == ["", "::1"])
    #expect(
      configuration.advertisedListeners == [
        Endpoint(name: "OUTER", host: "kafka.example.com", port: 443),
        Endpoint(name: "INNER", host: "0:0:0:0:0:0:0:1", port: 3),
      ])
    #expect(configuration.interBrokerListener.name == "INNER")
  }

  @Test(arguments: ["listeners=PLAINTEXT://:1,CONTROLLER://:2", "advertised.listeners=PLAINTEXT://:1"])
  func anEmptyHostIsAdvertisedAsTheMachinesName(_ line: String) throws {
    #expect(try nodeSettings(line).advertisedListeners.map(\.host) == ["kafka-1.example.com"])
  }

  @Test func brokersUseTheListenerPlaintextUnlessTheFirstIsSecure() throws {
    let lines = "listeners=HOST://127.0.0.1:3,PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2\n"
    let map = "listener.security.protocol.map=HOST:"
    #expect(try nodeSettings(lines + map + "PLAINTEXT").interBrokerListener.name == "PLAINTEXT")
    #expect(try nodeSettings(lines + map + "SSL").interBrokerListener.name == "HOST")
  }

  @Test(arguments: [
    "advertised.listeners=PLAINTEXT_HOST://localhost:1", "advertised.listeners=PLAINTEXT://a:1,plaintext://b:1",
    "advertised.listeners=PLAINTEXT://0.0.0.0:1", "advertised.listeners=PLAINTEXT://[::]:1",
    "advertised.listeners=PLAINTEXT://a:0", "advertised.listeners=PLAINTEXT://<your host>:1",
    "advertised.listeners=PLAINTEXT://http://a:1", "advertised.listeners=PLAINTEXT://a:1 PLAINTEXT://b:1",
    "listeners=PLAINTEXT://[::]:1,CONTROLLER://:2", "listeners=PLAINTEXT://:2,CONTROLLER://127.0.0.1:2",
    "listeners=SASL_SSL://a:1,CONTROLLER://:2", "listeners=OTHER://a:1,CONTROLLER://:2",
    "listener.security.protocol.map=PLAINTEXT:SSL,plaintext:PLAINTEXT", "inter.broker.listener.name=CONTROLLER",
    "security.inter.broker.protocol=SSL\ninter.broker.listener.name=PLAINTEXT", "controller.quorum.voters=1@:2",
    "controller.quorum.voters=1@a:2,2@a:2", "controller.quorum.voters=2@a:2",
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLER:SSL",
  ])
  func anAddressThatWouldMisleadIsRefused(_ line: String) {
    #expect(refusal { try nodeSettings(line) }.hasPrefix("f:5: "))
  }

  private static let withoutVoters = """
    node.id=1
    log.dirs=/data
    listeners=PLAINTEXT://:9092,CONTROLLER://:9093
    controller.quorum.bootstrap.servers=
    """

  @Test(arguments: ["localhost:9093", "[::1]:9093", "kafka-1:9093", "KAFKA-1.example.com:9093"])
  func aNodeThatIsItsOwnBootstrapServerIsTheWholeCluster(_ server: String) throws {
    let configuration = try wholeSettings(Self.withoutVoters + server)
    #expect(configuration.voters.map(\.id) == [configuration.nodeID])
    for setting in [Setting.defaultReplicationFactor, .offsetsTopicReplicationFactor, .minInsyncReplicas] {
      #expect(configuration.integer(setting) == 1)
    }
  }

  @Test(arguments: ["kafka-2:9093", "localhost:9193", "kafka-1:9093,kafka-2:9093"])
  func aNodeThatWantsToJoinOthersDoesNotFoundACluster(_ servers: String) throws {
    #expect(try wholeSettings(Self.withoutVoters + servers).voters.isEmpty)
  }
}
