import CommitLog
import NodeConfiguration
import Primitives
import Settings
import Testing

@testable import Broker
@testable import Partitions

private func configuration(_ lines: String...) throws -> BrokerConfiguration {
  let text = """
    node.id=1
    log.dirs=/data
    controller.quorum.voters=1@127.0.0.1:2
    listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2

    """
  return try BrokerConfiguration(parsing: text + lines.joined(separator: "\n"), file: "f")
}

/// Follows settings from the file to the code that uses them.
@Suite struct SettingsUseTests {
  @Test func aNumberOutOfRangeBecomesTheNearestWithAWarning() throws {
    let configuration = try configuration("message.max.bytes=9223372036854775807", "replica.lag.time.max.ms=-5")
    #expect(configuration.integer(.messageMaxBytes) == Int(Int32.max))
    #expect(configuration.integer(.replicaLagTimeMaxMs) == 1)
    #expect(configuration.warnings.count == 2)
    #expect(
      configuration.warnings.first
        == "f:5: Invalid value 9223372036854775807 for configuration message.max.bytes: Not a number of type INT; "
        + "2147483647 is used instead")
  }

  @Test func aFollowerDoesNotWaitUntilItIsOutOfSync() throws {
    let configuration = try configuration("replica.fetch.wait.max.ms=2147483647", "replica.lag.time.max.ms=700")
    #expect(configuration.integer(.replicaFetchWaitMaxMs) == 700 && configuration.warnings.count == 1)
  }

  @Test(arguments: [
    "num.partitions=many", "auto.create.topics.enable=maybe", "node.id=99999999999", "node.id=-1",
    "process.roles=observer", "group.min.session.timeout.ms=10\ngroup.max.session.timeout.ms=9",
  ])
  func whatNobodyCouldMeanIsRefused(_ line: String) throws {
    #expect(throws: ConfigurationError.self) { _ = try configuration(line) }
  }

  /// Arithmetic with the longest allowed times does not overflow.
  @Test func theLongestTimesDoNotOverflow() throws {
    let most = BrokerSettings.table.all.filter { $0.name.hasSuffix(".ms") || $0.name.hasSuffix(".seconds") }
    #expect(most.count > 20)
    for setting in most where setting.name != "broker.heartbeat.interval.ms" {
      let longest = try #require(setting.usable("\(Int64.max)")).description
      let configuration = try configuration(
        "\(setting.name)=\(longest)", "group.max.session.timeout.ms=\(Int32.max)")
      for span in [configuration.span(setting), configuration.sources.seconds(setting)] {
        #expect(span > .zero && span + span > span, "\(setting.name)")
      }
    }
  }

  @Test func aTopicsOwnSettingsCoverTheDefaults() throws {
    let file = try configuration("log.cleanup.policy=compact", "log.retention.hours=1", "min.insync.replicas=1")
    let defaults = TopicConfiguration(SettingSources(file: file.values))
    #expect(defaults.log.compacts && !defaults.log.deletes && defaults.log.retentionMs == 3_600_000)
    #expect(defaults.minInSyncReplicas == 1 && defaults.codec == nil)
    let own = defaults.with([
      "cleanup.policy": "delete", "segment.bytes": "99999999999999999999", "compression.type": "lz4",
      "retention.ms": "words", "no.such.setting": "1", "max.message.bytes": "-7",
    ])
    #expect(!own.log.compacts && own.log.deletes && own.codec == .lz4)
    #expect(own.log.segmentBytes == Int(Int32.max) && own.log.maxMessageBytes == 0)
    #expect(own.log.retentionMs == 3_600_000)
  }

  @Test(arguments: ["", "log.flush.interval.message=1", "log.flush.interval.messages=0", "log.flush.interval.ms=500"])
  func topicsFsyncEachAppendUnlessThatIsTurnedOff(_ line: String) throws {
    let defaults = TopicConfiguration(try configuration(line).sources)
    #expect(defaults.log.syncsEachAppend)
    #expect(!defaults.with(["flush.messages": "\(Int64.max)"]).log.syncsEachAppend)
  }

  @Test func aLogsDefaultsAreKafkas() {
    let log = LogConfig()
    #expect(log.segmentBytes == 1 << 30 && log.retentionMs == 604_800_000 && log.retentionBytes == -1)
    #expect(log.deletes && !log.compacts && log.flushMessages == .max && log.flushMs == .max)
    #expect(log.maxMessageBytes == 1_048_588 && log.producerIDExpirationMs == 86_400_000)
  }
}
