import Foundation
import ProjectFiles
import Settings
import Testing

@testable import Broker
@testable import NodeConfiguration

private let secure = """
  listeners=EXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2
  listener.security.protocol.map=EXT:SASL_SSL,CONTROLLER:SSL
  """

/// A node does not start on a line that it cannot honour, if a guess could delete data, open access or misdirect.
@Suite struct HarmfulGuessTests {
  @Test(arguments: ["", "https://login.example"])
  func tokensNeedAStatedIssuer(_ issuer: String) {
    let tokens = "\(secure)\nsasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url=file:/keys"
    #expect(refusal { try nodeSettings(tokens) }.contains("every issuer"))
    #expect(refusal { try nodeSettings("\(tokens)\nsasl.oauthbearer.expected.issuer=\(issuer)") } == "")
  }

  @Test(arguments: [
    "log.retention.hours=0", "log.retention.minutes=0", "log.retention.ms=0", "log.retention.ms=7d",
    "log.retention.hours=99999999999", "log.retention.check.interval.ms=-1", "log.cleanup.policy=Compact,delete",
    "log.cleanup.policy=compact,delte", "log.cleanup.policy=delete,compact # keep the last",
    "log.roll.hours=-1", "log.cleaner.delete.retention.ms=-1", "log.cleaner.max.compaction.lag.ms=-1",
    "log.cleaner.min.compaction.lag.ms=9\nlog.cleaner.max.compaction.lag.ms=8", "log.cleaner.min.cleanable.ratio=50",
    "offsets.retention.minutes=-1", "producer.id.expiration.ms=0", "min.insync.replicas=-1",
    "default.replication.factor=0", "offsets.topic.replication.factor=-1", "unclean.leader.election.enable=no",
    "log.cleaner.enable=false", "log.cleaner.threads=0", "remote.log.storage.system.enable=true",
    "remote.log.storage.manager.class.name=com.example.Store",
    "metadata.log.dir=/other", "log.dirs=", "log.dirs=/a,/b", "log.dirs=/data # the big disk", "log.dirs=\"/data\"",
    "log.dirs=~/data", "log.dirs=/data\u{a0}", "broker.id=2", "log.index.size.max.bytes=-1",
  ])
  func dataIsNotPutAtRisk(_ line: String) { #expect(refusal { try nodeSettings(line) }.hasPrefix("f:5: ")) }

  @Test(arguments: [
    "principal.builder.class=com.example.Builder", "create.topic.policy.class.name=com.example.Policy",
    "alter.config.policy.class.name=com.example.Policy", "client.quota.callback.class=com.example.Quotas",
    "listener.name.ext.plain.sasl.server.callback.handler.class=com.example.Ldap",
    "authorizer.class.name=kafka.security.authorizer.AclAuthorizer", "super.users=User:ada # the boss",
    "listener.name.EXT.ssl.client.auth=required", "listener.name.extern.ssl.client.auth=required",
    "listeners.name.ext.ssl.client.auth=required", "listener.name.ext.ssl.client.auht=required",
    "listener.name.ext.SCRAM-SHA-512.sasl.jaas.config=ScramLoginModule required;",
    "listener.name.ext.scram-sha-51.connections.max.reauth.ms=1000", "listener.name.ext.max.connections=5",
    "sasl.jaas.config=com.example.LdapLoginModule required;", "sasl.jaas.config=nonsense", "ssl.client.auth=true",
    "ssl.endpoint.identification.algorithm=htps", "ssl.principal.mapping.rules=RULE:(", "connections.max.reauth.ms=-1",
    "max.connections=0", "max.connections.per.ip=-1", "max.connections.per.ip=0",
    "max.connections.per.ip.overrides=10.0.0.1=5", "max.connections.per.ip.overrides=crawler.example.com:0",
    "broker.rack=a\\\nauthorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "advertised.host.name=kafka.example.com", "replica.selector.class=com.example.Selector",
  ])
  func accessIsNotOpened(_ line: String) {
    #expect(refusal { try nodeSettings("\(line)\n\(secure)") }.hasPrefix("f:5: "))
  }

  @Test(arguments: [
    "Log.Retention.Ms", "LOG_RETENTION_MS", "KAFKA_LOG_RETENTION_MS", "cfg.log.retention.ms", "log.retenton.ms",
    "log.retention.ms\u{200b}", "l\u{43e}g.retention.ms", "retention.ms", "log.retention.days", "\"log.retention.ms\"",
  ])
  func aSlipInANameIsNamed(_ name: String) {
    let message = refusal { try nodeSettings("\(name)=-1") }
    #expect(message.hasPrefix("f:5: ") && message.hasSuffix("Did you mean log.retention.ms?"))
    #expect(message.unicodeScalars.allSatisfy { $0.isASCII })
  }

  @Test(arguments: [
    "fetch.max.bytes=0", "num.network.thread=3", "log.level=INFO", "ssl.client.auth=REQUIRED",
    "socket.send.buffer.bytes=1", "log.segment.bytes=1024",
    "ssl.enabled.protocols=TLSv1.2,TLSv1.1", "sasl.enabled.mechanisms=GSSAPI,PLAIN", "log.cleaner.enable=true",
    "principal.builder.class=org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
    "create.topic.policy.class.name=", "metadata.log.dir=/data", "zookeeper.connect=zk:2181", "port=9092",
    "listener.name.old.ssl.client.auth=required", "confluent.support.metrics.enable=false",
    "log.retention.hours=0\nlog.retention.hours=1", "default.replication.factor=3",
    "advertised.listeners=CONTROLLER://localhost:2",
  ])
  func harmlessLinesAreWarnings(_ line: String) throws { #expect(try nodeSettings(line).warnings.count == 1) }

  @Test(arguments: [
    "log.retention.hours=0\nlog.retention.ms=-1", "log.retention.hours=-1", "log.cleanup.policy=compact , delete",
    "max.connections.per.ip=0\nmax.connections.per.ip.overrides=[::1]:5 , 10.0.0.1 : 7", "broker.id=1",
    "sasl.jaas.config=PlainLoginModule required user_listeners=\"a #b\";",
  ])
  func whatKafkaHonoursIsHonoured(_ line: String) throws { #expect(try nodeSettings(line).warnings.isEmpty) }

  @Test func aFolderThatExistsMayHaveAnyName() throws {
    let folder = "/try #2/min.insync.replicas=1"
    #expect(try nodeSettings("log.dirs=\(folder)").logDirectory == folder)
  }

  @Test func noSettingOfKafkaCountsAsASlip() throws {
    let file = try Data(contentsOf: projectFile("Tests/Vectors/controller/broker-configs.json"))
    let settings = try #require(try JSONSerialization.jsonObject(with: file) as? [String: [String: Any]])
    #expect(settings.count > 300)
    for name in settings.keys where BrokerSettings.table[name] == nil {
      let unknown = UnknownSetting(name, "") { _ in nil }
      #expect(!unknown.isHarmful, "\(unknown.message)")
    }
  }

  @Test func allProblemsAreNamedAtOnceAndNoSecretIs() {
    let lines = """
      log.retention.hours=0
      advertised.listeners=HOST://localhost:1
      ssl.key.password=${env:NONE}
      num.partitions=3\\
      ssl.key.password=hunter2
      broker.rack=${env:NONE}
      """
    let message = refusal { try nodeSettings(lines) }
    #expect(
      message.split(separator: "\n").dropFirst().map { $0.split(separator: ":")[1] } == ["5", "6", "7", "8", "10"])
    #expect(!message.contains("hunter2"))
  }

  @Test func aLineOfAKeyThatLostItsBackslashIsNotLogged() throws {
    #expect(
      try nodeSettings("MIIEvQIBADANBgkqhkiG9w0BAQEFAASC").warnings == ["f:5: this line is not supported; ignored"])
  }
}
