import Testing

@testable import Administration

struct SettingUnitsTests {
  @Test(arguments: [
    ("retention.ms", "3d", "259200000"), ("retention.ms", "1h30m", "5400000"), ("segment.ms", "1.5 h", "5400000"),
    ("retention.ms", "2w", "1209600000"), ("flush.ms", "7ms", "7"), ("log.retention.hours", "3d", "72"),
    ("offsets.retention.minutes", "1d", "1440"), ("retention.bytes", "10GB", "10000000000"),
    ("segment.bytes", "1MiB", "1048576"), ("log.index.size.max.bytes", "512kb", "512000"),
    ("producer_byte_rate", "1.5MiB/s", "1572864"), ("leader.replication.throttled.rate", "10MB", "10000000"),
  ])
  func aUnitBecomesTheSettingsOwn(name: String, value: String, plain: String) throws {
    #expect(try SettingUnits.plain(value, of: name) == plain)
  }

  @Test(arguments: [
    ("retention.ms", "-1"), ("retention.ms", "9223372036854775807"), ("retention.ms", "soon"), ("retention.ms", ""),
    ("ssl.key.password", "3d"), ("group.max.size", "10GB"),
  ])
  func otherValuesStayAsTheyAre(name: String, value: String) throws {
    #expect(try SettingUnits.plain(value, of: name) == value)
  }

  @Test(arguments: [
    ("retention.ms", "10GB"), ("retention.bytes", "3d"), ("retention.ms", "1M"), ("retention.bytes", "10G"),
    ("retention.ms", "1,5h"), ("retention.ms", "99999999999999w"), ("log.retention.hours", "90m"),
    ("retention.bytes", "1MB/s"),
  ])
  func aWrongOrAmbiguousUnitIsRefused(name: String, value: String) {
    #expect(throws: SettingUnits.Problem.self) { try SettingUnits.plain(value, of: name) }
  }
}
