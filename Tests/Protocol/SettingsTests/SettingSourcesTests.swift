import Settings
import Testing

/// Which source wins, and how invalid values are handled.
@Suite struct SettingSourcesTests {
  private func topic(_ name: String, _ sources: SettingSources, own: String? = nil) throws -> SettingSources.Found {
    let setting = try #require(TopicSettings.table[name])
    return try #require(sources.found(setting, ofTopic: own).first)
  }

  @Test func theNarrowestSourceDecides() throws {
    var sources = SettingSources()
    #expect(try topic("max.message.bytes", sources).value == .number(1_048_588))
    sources = SettingSources(file: ["message.max.bytes": "5"])
    #expect(try topic("max.message.bytes", sources).value == .number(5))
    sources = SettingSources(allBrokers: ["message.max.bytes": "6"], file: ["message.max.bytes": "5"])
    #expect(try topic("max.message.bytes", sources).value == .number(6))
    sources = SettingSources(broker: ["message.max.bytes": "7"], allBrokers: ["message.max.bytes": "6"])
    #expect(try topic("max.message.bytes", sources).value == .number(7))
    #expect(try topic("max.message.bytes", sources, own: "8").value == .number(8))
    #expect(sources.value(.messageMaxBytes) == .number(7))
  }

  @Test func whatNobodyCouldMeanIsPassedOver() throws {
    let sources = SettingSources(broker: ["message.max.bytes": "junk"], allBrokers: ["message.max.bytes": "6"])
    #expect(try topic("max.message.bytes", sources, own: "more").value == .number(6))
    #expect(sources.value(.messageMaxBytes) == .number(6))
  }

  @Test func whatIsFarTooLargeBecomesTheLargest() throws {
    let sources = SettingSources(allBrokers: ["message.max.bytes": "9223372036854775807"])
    #expect(try topic("max.message.bytes", sources).value == .number(Int64(Int32.max)))
  }

  /// Hours are converted to milliseconds without an overflow. Values below −1 mean "for ever".
  @Test func unitsAreConverted() throws {
    #expect(try topic("retention.ms", SettingSources()).value == .number(604_800_000))
    #expect(try topic("retention.ms", SettingSources(file: ["log.retention.hours": "2"])).value == .number(7_200_000))
    #expect(try topic("retention.ms", SettingSources(file: ["log.retention.hours": "-7"])).value == .number(-1))
    let both = SettingSources(file: ["log.retention.hours": "2", "log.retention.minutes": "3"])
    #expect(try topic("retention.ms", both).value == .number(180_000))
    #expect(try topic("segment.ms", SettingSources(file: ["log.roll.ms": "9"])).value == .number(9))
    let most = SettingSources(file: ["log.roll.hours": "2147483647"])
    #expect(try topic("segment.ms", most).value == .number(2_147_483_647 * 3_600_000))
  }

  /// A single broker cannot have its own `min.insync.replicas`. Leaders and the controller must use the same value.
  @Test func noBrokerHasAMinimumOfItsOwn() throws {
    let sources = SettingSources(broker: ["min.insync.replicas": "1"], allBrokers: ["min.insync.replicas": "3"])
    #expect(try topic("min.insync.replicas", sources).value == .number(3))
  }

  @Test func whatDoesNotGoTogetherIsNamed() {
    func conflict(_ values: [String: SettingValue]) -> String? { TopicSettings.conflict { values[$0.name] } }
    #expect(conflict(["min.compaction.lag.ms": .number(5), "max.compaction.lag.ms": .number(5)]) == nil)
    #expect(
      conflict(["min.compaction.lag.ms": .number(6), "max.compaction.lag.ms": .number(5)])
        == "conflict topic config setting min.compaction.lag.ms (6) > max.compaction.lag.ms (5)")
    #expect(conflict(["remote.storage.enable": .flag(true)]) != nil)
  }

  @Test func listsOfReplicasClientsAndDurations() throws {
    let replicas = try #require(TopicSettings.table["leader.replication.throttled.replicas"])
    for good in ["", "*", "0:1", "0:1, 1:2"] { #expect(replicas.problem(with: good) == nil, "\(good)") }
    for bad in ["0", "0:1,*", "0:-1", "a:b", "0:1,", "0:1:2"] { #expect(replicas.problem(with: bad) != nil, "\(bad)") }
    let match = try #require(ClientMetricsSettings.table["match"])
    for good in ["", "client_id=a.*", "client_id=a,client_software_name=b=c"] {
      #expect(match.problem(with: good) == nil, "\(good)")
    }
    for bad in ["a", "client_id", "client_id=", "other=a"] { #expect(match.problem(with: bad) != nil, "\(bad)") }
    let reset = try #require(GroupSettings.table["share.auto.offset.reset"])
    for good in ["latest", "earliest", "by_duration:PT1H", "by_duration:P1D", "by_duration:P1DT2H3M4.5S"] {
      #expect(reset.problem(with: good) == nil, "\(good)")
    }
    for bad in ["", "none", "by_duration:", "by_duration:P", "by_duration:PT", "by_duration:1", "by_duration:PT1M1H"] {
      #expect(reset.problem(with: bad) != nil, "\(bad)")
    }
  }
}
