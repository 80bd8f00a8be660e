import Foundation
import ProjectFiles
import Settings
import Testing

/// Checks every setting against its own rule and against Apache Kafka 4.3.
@Suite struct SettingTableTests {
  static let tables: [(kind: String, table: SettingTable)] = [
    ("broker", BrokerSettings.forRequests), ("topic", TopicSettings.table), ("group", GroupSettings.table),
    ("client metrics", ClientMetricsSettings.table),
  ]

  /// Words, malformed numbers and special values. No setting may accept them as numbers.
  static let junk = ["", "nonsense", "1.5.2", "0x10", "--1", "NaN", "nan(0x1)", "1e", "9 9", "\u{0}", "٣"]

  @Test(arguments: tables.map(\.kind))
  func everySettingIsCheckedAtItsLimits(_ kind: String) throws {
    let table = try #require(Self.tables.first { $0.kind == kind }).table
    #expect(table.all.count >= 3)
    #expect(Set(table.all.map(\.name)).count == table.all.count, "a name occurs twice")
    for setting in table.all {
      if let standard = setting.standard { #expect(setting.problem(with: standard) == nil, "\(setting.name)") }
      switch setting.rule {
      case .short(let range): check(setting, range, type: Int64(Int16.min)...Int64(Int16.max))
      case .int(let range, let other):
        check(setting, range, type: Int64(Int32.min)...Int64(Int32.max), besides: other)
      case .long(let range): check(setting, range, type: Int64.min...Int64.max)
      case .unlimitedOrPositive:
        for good in ["-5", "-1", "1", "\(Int64.max)"] { #expect(setting.problem(with: good) == nil, "\(setting.name)") }
        #expect(setting.problem(with: "0") != nil && setting.usable("0") == .number(1))
      case .double(let range):
        for good in [range.lowerBound, range.upperBound] { #expect(setting.problem(with: "\(good)") == nil) }
        for (bad, nearest) in [(range.lowerBound - 0.1, range.lowerBound), (range.upperBound * 1.1, range.upperBound)] {
          #expect(setting.problem(with: "\(bad)") != nil && setting.usable("\(bad)") == .fraction(nearest))
        }
        #expect(setting.usable("Infinity") == .fraction(range.upperBound))
      case .boolean:
        for good in ["true", "FALSE", " true "] { #expect(setting.problem(with: good) == nil, "\(setting.name)") }
        for bad in ["yes", "1"] { #expect(setting.problem(with: bad) != nil && setting.usable(bad) == nil) }
      case .oneOf(let values):
        for good in values { #expect(setting.usable(" \(good) ") == .text(good), "\(setting.name)") }
        let upper = values[0].uppercased()
        let other = values[0] == upper ? values[0].lowercased() : upper
        #expect(setting.problem(with: other) != nil && setting.usable(other) == .text(values[0]), "\(setting.name)")
      case .listOf(let values):
        #expect(setting.usable(values.joined(separator: " , ")) == .list(values))
        #expect(setting.problem(with: "\(values[0]),nonsense") != nil)
        #expect(setting.problem(with: "\(values[0]),") != nil)
      case .string, .className, .password, .list, .throttledReplicas, .offsetReset, .clientMatch: break
      }
      #expect(!setting.documentation.isEmpty, "\(setting.name) has no documentation")
      #expect(setting.problem(with: String(repeating: "x", count: 40_000)) != nil, "\(setting.name) takes any length")
      guard ![.string, .class, .password, .list].contains(setting.rule.kind) else { continue }
      for bad in Self.junk {
        #expect(setting.problem(with: bad) != nil, "\(setting.name)=\(bad)")
        #expect(setting.usable(bad) == nil, "\(setting.name)=\(bad)")
      }
    }
  }

  /// The limits are valid, and values beyond them are not. Existing values beyond them become the limit.
  private func check(_ setting: Setting, _ range: ClosedRange<Int64>, type: ClosedRange<Int64>, besides: Int64? = nil) {
    for good in [range.lowerBound, range.upperBound, besides ?? range.lowerBound] {
      #expect(setting.problem(with: "\(good)") == nil, "\(setting.name)=\(good)")
      #expect(setting.usable(" \(good)\n") == .number(good), "\(setting.name)=\(good)")
    }
    #expect(type.lowerBound <= range.lowerBound && range.upperBound <= type.upperBound, "\(setting.name)")
    var beyond = [("-99999999999999999999999", range.lowerBound), ("99999999999999999999999", range.upperBound)]
    if range.upperBound < .max { beyond.append(("\(range.upperBound + 1)", range.upperBound)) }
    if range.lowerBound > .min, range.lowerBound - 1 != besides {
      beyond.append(("\(range.lowerBound - 1)", range.lowerBound))
    }
    for (bad, nearest) in beyond {
      #expect(setting.problem(with: bad) != nil, "\(setting.name)=\(bad)")
      #expect(setting.usable(bad) == (setting.name.hasSuffix(".id") ? nil : .number(nearest)), "\(setting.name)=\(bad)")
    }
  }

  // MARK: Kafka's

  struct KafkaSetting: Decodable {
    var type: String
    var valid: String?
    var synonym: String?
    var dynamic: Bool?
  }

  static func kafkas(_ kind: String) throws -> [String: KafkaSetting] {
    let file = projectFile("Tests/Vectors/controller/\(kind)-configs.json")
    return try JSONDecoder().decode([String: KafkaSetting].self, from: Data(contentsOf: file))
  }

  /// Settings whose minimum is higher than Kafka's, because smaller values have no meaning here.
  static let narrower: Set<String> = [
    "broker.heartbeat.interval.ms", "broker.id", "broker.session.timeout.ms",
    "controller.quorum.election.timeout.ms", "controller.quorum.fetch.timeout.ms",
    "controller.quorum.request.timeout.ms", "default.replication.factor", "offsets.topic.segment.bytes",
    "share.coordinator.state.topic.segment.bytes", "socket.request.max.bytes", "transaction.state.log.segment.bytes",
  ]

  /// Types, minimums, and whether a setting can change while brokers run, are the same as in Kafka.
  @Test(arguments: ["broker", "topic", "group"])
  func typesAndRangesAreKafkas(_ kind: String) throws {
    let table = try #require(Self.tables.first { $0.kind == kind }).table
    let kafkas = try Self.kafkas(kind)
    for (name, kafka) in kafkas where kafka.dynamic == true { #expect(table[name] != nil, "\(name) is missing") }
    if kind != "broker" { #expect(Set(table.all.map(\.name)) == Set(kafkas.keys)) }
    for setting in table.all {
      guard let kafka = kafkas[setting.name] else { continue }
      let type = "\(setting.rule.kind)".uppercased()
      #expect(
        type == kafka.type || setting.name == "log.dir" || kafka.type == "STRING" && type == "LIST", "\(setting.name)")
      let isDynamic = kafka.dynamic == true || setting.name.hasPrefix("replica.alter.")
      if kind == "broker" { #expect((setting.change != .atStart) == isDynamic, "\(setting.name)") }
      guard kind != "group", !Self.narrower.contains(setting.name), ["INT", "LONG", "SHORT"].contains(type),
        let valid = kafka.valid, valid.hasPrefix("["), let least = Int64(valid.dropFirst().prefix { $0 != "," })
      else { continue }
      #expect(setting.problem(with: "\(least)") == nil, "\(setting.name)=\(least)")
      #expect(setting.problem(with: "\(least - 1)") != nil || valid.hasSuffix("or \(least - 1)"), "\(setting.name)")
    }
  }

  @Test func settingsThatOnlyTheFileChangesSaySo() {
    for name in ["ssl.client.auth", "listener.name.clients.ssl.client.auth", "log.cleaner.threads"] {
      let value = name.hasSuffix("threads") ? "2" : "required"
      #expect(BrokerSettings.forRequests.warning(name, value)?.summary == "has no effect here")
      #expect(BrokerSettings.forRequests[name]?.documentation.contains("has no effect here") == true)
    }
    #expect(BrokerSettings.forRequests["listener.name.clients.log.retention.ms"] == nil)
  }

  @Test func aGroupsSettingsMustFitTheBrokersLimits() {
    let limits = GroupSettingLimits(SettingSources(file: ["group.consumer.min.session.timeout.ms": "1000"]))
    let timeout = GroupSettings.sessionTimeoutMs.name
    #expect(limits.conflict(in: [timeout: "6000"]) == nil)
    #expect(limits.conflict(in: [timeout: "999"])?.contains("group.consumer.min.session.timeout.ms") == true)
    #expect(limits.conflict(in: [timeout: "60001"])?.contains("group.consumer.max.session.timeout.ms") == true)
    #expect(limits.conflict(in: [timeout: "5000"])?.contains("consumer.heartbeat.interval.ms") == true)
  }

  @Test func topicsInheritFromTheBrokersSettingsThatKafkaNames() throws {
    for (name, kafka) in try Self.kafkas("topic") {
      #expect(TopicSettings.table[name]?.inherits.first?.name == kafka.synonym, "\(name)")
    }
  }

  /// A setting that is not in the table would keep its default, whatever a file says.
  @Test func everyBrokerSettingIsInTheTable() throws {
    let source = try ["Setting+Broker", "Setting+Shares", "BucketSettings"].map {
      try String(contentsOf: projectFile("Sources/Protocol/Settings/\($0).swift"), encoding: .utf8)
    }.joined()
    let names = source.matches(of: /Setting\(\s*"([a-z0-9.]+)"/).map { String($0.1) }
    #expect(names.filter { $0 != "streamsocial.remote.deleted" }.sorted() == BrokerSettings.table.all.map(\.name))
  }
}
