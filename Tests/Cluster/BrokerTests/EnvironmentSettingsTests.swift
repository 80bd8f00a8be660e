import Primitives
import Testing

@testable import Broker
@testable import NodeConfiguration

private func settings(_ variables: [String: String], file: String = "") throws -> BrokerConfiguration {
  var properties = PropertiesFile(file, name: "f")
  properties.entries += try EnvironmentSettings.entries(variables) { $0 == "/etc/kafka/secrets/key" ? "secret\n" : nil }
  properties.entries += EnvironmentSettings.defaults(for: properties)
  return try BrokerConfiguration(properties, file: "variables", in: testMachine)
}

/// Variables mean what they mean to the image apache/kafka.
@Suite struct EnvironmentSettingsTests {
  @Test func withoutVariablesItIsASingleNode() throws {
    let configuration = try settings([:])
    #expect(configuration.clientListeners == [Endpoint(name: "PLAINTEXT", host: "127.0.0.1", port: 9092)])
    #expect(configuration.warnings.contains { $0.contains("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092") })
    #expect(configuration.advertisedListeners == [Endpoint(name: "PLAINTEXT", host: "localhost", port: 9092)])
    #expect(configuration.controllerListener.isLoopback && configuration.voters.count == 1)
    #expect(configuration.logDirectory == "/var/lib/streamsocial")
  }

  @Test func noListenerIsOpenToTheNetworkUnlessOneIsNamed() throws {
    let configuration = try settings(["KAFKA_NODE_ID": "1", "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9093"])
    #expect(configuration.clientListeners.allSatisfy { $0.isLoopback } && configuration.controllerListener.isLoopback)
  }

  @Test(arguments: [
    ["KAFKA_SSL_CLIENT_AUTH": "required"], ["KAFKA_LISTENER_NAME_SSL_SSL_CLIENT_AUTH": "none"],
    ["KAFKA_AUTHORIZER_CLASS_NAME": ""],
  ])
  func tlsAloneDoesNotOpenAListenerToEverybody(_ choice: [String: String]) {
    let variables = ["KAFKA_ADVERTISED_LISTENERS": "SSL://kafka:9092"]
    #expect(refusal { try settings(variables) }.hasSuffix("listener.name.ssl.ssl.client.auth=none"))
    #expect(refusal { try settings(variables.merging(choice) { $1 }) } == "")
  }

  @Test func underscoresStandForDotsUnderscoresAndHyphens() throws {
    let variables = ["KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG": "a \\\n b\\\\"]
    let entries = try EnvironmentSettings.entries(variables) { _ in nil }
    #expect(entries.map(\.key) == ["listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config"])
    #expect(entries.map(\.value) == ["a b\\"])
  }

  @Test func variablesOfJavaAndKubernetesAreNoSettings() throws {
    let variables = [
      "KAFKA_HEAP_OPTS": "-Xmx1g", "KAFKA_OPTS": "-Da=b", "KAFKA_LOG4J_ROOT_LOGLEVEL": "WARN", "KAFKA_JMX_PORT": "9101",
      "KAFKA_VERSION": "4.3.1", "KAFKA_PORT": "tcp://10.0.0.1:9092", "KAFKA_PORT_9092_TCP_PORT": "9092",
      "KAFKA_SERVICE_HOST": "10.0.0.1", "KAFKA_UI_SERVICE_PORT_HTTP": "80", "KAFKA_0_PORT": "tcp://10.0.0.2:9092",
      "PATH": "/bin",
    ]
    #expect(try EnvironmentSettings.entries(variables) { _ in nil }.isEmpty)
  }

  @Test func variablesWinOverTheFile() throws {
    let variables = ["KAFKA_NUM_PARTITIONS": "7", "CLUSTER_ID": "new", "KAFKA_SSL_KEY_CREDENTIALS": "key"]
    let configuration = try settings(variables, file: "num.partitions=2\ncluster.id=old\nlog.dirs=/data")
    #expect(configuration.integer(.numPartitions) == 7 && configuration.clusterID == "new")
    #expect(configuration.logDirectory == "/data" && configuration.string(.sslKeyPassword) == "secret")
  }

  @Test func listenersFollowTheAdvertisedOnes() throws {
    let configuration = try settings([
      "KAFKA_NODE_ID": "2", "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://b:19092",
      "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@a:9093,2@b:9094",
    ])
    #expect(configuration.clientListeners == [Endpoint(name: "PLAINTEXT", host: "", port: 19092)])
    #expect(configuration.controllerListener == Endpoint(name: "CONTROLLER", host: "", port: 9094))
  }

  @Test(arguments: [
    ("KAFKA_LOG_RETENTION_HOURS", "0"), ("KAFKA_CFG_NODE_ID", "2"), ("KAFKA_SSL_KEY_CREDENTIALS", "missing"),
    ("KAFKA_LOG_DIRS", "'/data'"),
  ])
  func anErrorNamesTheVariable(_ variable: String, _ value: String) {
    #expect(refusal { try settings([variable: value]) }.hasPrefix("\(variable): "))
  }

  @Test func aNodeThatHasLostItsVotersDoesNotFoundACluster() {
    let variables = ["KAFKA_NODE_ID": "2", "KAFKA_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:9093"]
    #expect(refusal { try settings(variables) }.contains("controller.quorum.voters is missing"))
  }
}
