import ClusterConnection
import KafkaClient
import Testing
import Wire

@testable import ClusterHost

@Suite struct JoinedSettingsTests {
  private var settings: JoinedSettings

  init() {
    settings = JoinedSettings(model: [
      "node.id": "1", "broker.rack": "a", "controller.listener.names": "CONTROLLER", "min.insync.replicas": "2",
      "listeners": "CLIENTS://0.0.0.0:9092,NODES://kafka-1:9112,CONTROLLER://kafka-1:9102",
      "listener.security.protocol.map": "CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL",
      "inter.broker.listener.name": "NODES", "ssl.keystore.location": "/etc/node-1.pem",
    ])
    (settings.id, settings.host, settings.directory) = (4, "kafka-4", "/data")
    settings.isTaken = { _ in false }
  }

  private func lines() throws -> Set<String> { Set(try settings.text().split(separator: "\n").map(String.init)) }

  @Test func aNodeSharesTheSettingsButNotTheIdentity() throws {
    let expected = [
      "node.id=4", "process.roles=broker", "min.insync.replicas=2", "ssl.keystore.location=/data/node.pem",
      "listeners=CLIENTS://0.0.0.0:9092,NODES://kafka-4:9112",
      "advertised.listeners=CLIENTS://kafka-4:9092,NODES://kafka-4:9112",
    ]
    #expect(try lines().isSuperset(of: expected))
    #expect(try !lines().contains { $0.contains("kafka-1") || $0.contains("node-1") || $0.hasPrefix("broker.rack") })
  }

  @Test mutating func aControllerListensOnlyAsOne() throws {
    for name in ["nodes", "controller"] { settings.model["listener.name.\(name).ssl.client.auth"] = "required" }
    settings.roles = .controller
    #expect(try lines().contains("listeners=CONTROLLER://kafka-4:9102"))
    #expect(
      try lines().filter { $0.hasPrefix("listener.name.") } == ["listener.name.controller.ssl.client.auth=required"])
  }

  @Test mutating func givenCertificatesStayWhereTheyAre() throws {
    settings.givenFiles = ("/etc/node-4.pem", "/etc/authority.pem")
    #expect(
      try lines().isSuperset(of: [
        "ssl.keystore.location=/etc/node-4.pem", "ssl.truststore.location=/etc/authority.pem",
      ]))
  }

  private let jaas = "listener.name.clients.plain.sasl.jaas.config"

  private mutating func addBroker(users: [String] = [], replaced: [String] = [], _ own: [String: String?] = [:]) {
    var (file, login) = (BrokerFile(address: ServerAddress(host: "kafka-1", port: 9092)), FileLogin())
    (login.users, login.replacedUsers) = (users, replaced)
    (file.settings, file.logins) = (own, [jaas: login])
    settings.files.append(file)
    settings.model.updateValue(nil, forKey: jaas)
    settings.administrator = ("PLAIN", "admin", "secret")
  }

  private var refusal: String {
    do { _ = try settings.text() } catch { return "\(error)" }
    return ""
  }

  @Test mutating func aNodeHasExactlyTheUsersOfTheOthers() {
    addBroker(users: ["admin", "app"])
    #expect(refusal.contains("would lock out app,"))
    let line = #"PlainLoginModule required user_admin="secret""#
    settings.overrides = [BrokerProperty(jaas, line + ";")]
    #expect(refusal.contains("lacks the user app"))
    settings.overrides = [BrokerProperty(jaas, line + #" user_app="a" user_gone="b";"#)]
    #expect(refusal.contains("has the user gone"))
    settings.overrides = [BrokerProperty(jaas, line + #" user_app="a";"#)]
    #expect(refusal.isEmpty)
  }

  @Test mutating func aReplacedPasswordIsNotWritten() throws {
    addBroker(replaced: ["admin", "app"])
    let text = try settings.text()
    #expect(text.contains("user_app=") && !text.contains("secret"))
  }

  @Test mutating func aRightThatOneBrokerHasLostIsNotCopied() throws {
    addBroker(["super.users": "User:admin;User:gone"])
    addBroker(["super.users": "User:admin"])
    settings.model["super.users"] = "User:admin;User:gone"
    #expect(try lines().contains("super.users=User:admin"))
    addBroker(["allow.everyone.if.no.acl.found": "true"])
    #expect(refusal.contains("different values of allow.everyone.if.no.acl.found"))
  }

  @Test(arguments: [
    ("listener.name.clients.ssl.keystore.location", "/etc/public.pem"),
    ("advertised.listeners", "CLIENTS://kafka-1.example:9092,NODES://kafka-1:9112"),
  ])
  mutating func whatClientsNeedIsNotDroppedSilently(name: String, value: String) {
    settings.model[name] = value
    #expect(refusal.contains(name))
    settings.overrides = [BrokerProperty(name, value)]
    #expect(refusal.isEmpty && settings.needsCertificate)
  }

  @Test mutating func aSecretMustBeGiven() throws {
    settings.model.updateValue(nil, forKey: "delegation.token.secret.key")
    #expect(throws: ClusterError.self) { try settings.text() }
    settings.overrides = [BrokerProperty("delegation.token.secret.key", "given")]
    #expect(try lines().contains("delegation.token.secret.key=given"))
  }
}
