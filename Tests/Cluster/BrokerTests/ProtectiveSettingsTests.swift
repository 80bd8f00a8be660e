import NodeConfiguration
import Primitives
import Testing

/// The two texts have their lines between spaces. The earlier one passes through its record. Empty if the node starts.
private func refusal(of later: String, after earlier: String) -> String {
  func settings(_ text: String) -> ProtectiveSettings { ProtectiveSettings(PropertiesFile(text)) }
  let record = settings(earlier.replacing(" ", with: "\n")).record
  do { try settings(later.replacing(" ", with: "\n")).check(against: settings(record)) } catch { return "\(error)" }
  return ""
}

private let tls = "listeners=SSL://:1"
private let tokens = "listeners=SASL_SSL://:1 sasl.oauthbearer.jwks.endpoint.url=https://login.example"
private let mixed = "listeners=PLAINTEXT://:1,SSL://:2"

/// Each line with the others that stay.
private let protections: [(String, String)] = [
  ("log.retention.hours=-1", ""), ("log.retention.minutes=10081", ""),
  ("log.retention.ms=604800001", "log.retention.bytes=-1"), ("log.retention.hours=${env:HOURS}", ""),
  ("log.retention.ms=-1", "log.retention.hours=72"), ("log.retention.minutes=61", "log.retention.hours=1"),
  ("log.cleanup.policy=compact", ""), ("log.cleanup.policy=", ""), ("offsets.retention.minutes=20000", ""),
  ("log.cleaner.min.compaction.lag.ms=1000", ""), ("log.cleaner.delete.retention.ms=86400001", ""),
  ("streamsocial.stray.retention.ms=-1", ""), ("min.insync.replicas=3", ""), ("delete.topic.enable=false", ""),
  ("log.flush.interval.ms=500", "log.flush.interval.messages=1000"),
  ("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", ""),
  ("streamsocial.node.principal=User:{id}", ""), (tls, ""), ("advertised.listeners=SASL_SSL://a:1", ""),
  ("listener.security.protocol.map=PLAINTEXT:SASL_SSL", "listeners=PLAINTEXT://:1"),
  ("listener.security.protocol.map=SSL:SASL_SSL", tls), ("listener.security.protocol.map=CONTROLLER:SSL", tls),
  ("ssl.client.auth=required", tls), ("listener.name.ssl.ssl.client.auth=required", "\(tls) ssl.client.auth=none"),
  ("sasl.oauthbearer.expected.issuer=me", tokens),
  ("listener.name.sasl_ssl.oauthbearer.sasl.oauthbearer.expected.audience=kafka", tokens),
  ("inter.broker.listener.name=SSL", mixed), ("security.inter.broker.protocol=SSL", mixed),
]

private let harmlessChanges: [(String, String)] = [
  ("", "log.retention.ms=1"), ("log.retention.hours=168", ""), ("log.retention.hours=1", ""),
  ("log.retention.bytes=5", ""), ("log.retention.hours=30d", ""), ("log.retention.ms=-1", "log.retention.hours=72"),
  ("log.retention.hours=-1", "log.retention.ms=1000"),
  ("log.retention.ms=-1 log.retention.hours=200", "log.retention.ms=-1"),
  ("log.retention.minutes=60 log.retention.hours=1", "log.retention.hours=1"),
  ("log.cleanup.policy=compact,delete", ""), ("log.flush.interval.messages=1", ""),
  ("log.flush.interval.messages=1000 log.flush.interval.ms=500", ""), ("listeners=PLAINTEXT://:1", ""),
  (
    "\(tls) ssl.client.auth=required security.inter.broker.protocol=SSL inter.broker.listener.name=SSL",
    "\(tls) ssl.client.auth=none"
  ),
  ("\(tls) ssl.client.auth=required", "listeners=PLAINTEXT://:1"),
  ("\(tls) ssl.client.auth=required", "\(tls) listener.name.ssl.ssl.client.auth=required"),
  ("\(tokens) sasl.oauthbearer.expected.issuer=me", "listeners=SASL_SSL://:1"),
]

@Suite struct ProtectiveSettingsTests {
  @Test(arguments: protections)
  func aMissingLineIsRefusedUntilItOrThePrintedOneIsAdded(_ line: String, _ others: String) throws {
    let earlier = "\(others) \(line)"
    let message = refusal(of: others, after: earlier)
    #expect(message.contains("\n  \(line) is missing"))
    let printed = try #require(message.split(separator: " ").last)
    #expect(refusal(of: "\(others) \(printed)", after: earlier) == "")
    #expect(refusal(of: others, after: "\(others) \(printed)") == "" || others.contains("log.retention.hours"))
    #expect(refusal(of: earlier, after: earlier) == "")
  }

  @Test(arguments: harmlessChanges)
  func aSafeDefaultOrAnExplicitValuePasses(_ earlier: String, _ later: String) {
    #expect(refusal(of: later, after: earlier) == "")
  }

  @Test func theRecordHasOnlyTheOperatorsProtectiveSettings() throws {
    var file = PropertiesFile("log.retention.ms=-1\nssl.key.password=secret\nnum.partitions=2")
    file.entries += EnvironmentSettings.defaults(for: file)
    let record = try BrokerConfiguration(file, file: "f", in: testMachine).protectiveSettings.record
    #expect(PropertiesFile(record).entries.map(\.key) == ["log.retention.ms"])
  }
}
