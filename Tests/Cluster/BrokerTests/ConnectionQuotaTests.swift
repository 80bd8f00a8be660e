import NodeConfiguration
import Primitives
import Security
import Settings
import Testing

@testable import Broker

/// The limits for connections, with the rules of Kafka's ConnectionQuotas.
@Suite struct ConnectionQuotaTests {
  private func quotas(_ change: (inout ConnectionQuotas.Limits) -> Void) -> ConnectionQuotas {
    var quotas = ConnectionQuotas()
    change(&quotas.limits)
    return quotas
  }

  @Test func anAddressHasItsOwnLimit() {
    var quotas = quotas {
      $0.perAddress = 2
      $0.overrides = ["10.0.0.1": 3, "10.0.0.2": 0]
    }
    for _ in 0..<2 {
      #expect(quotas.judge("10.0.0.9", hasDescriptors: true) == .welcome)
      quotas.add("10.0.0.9")
      quotas.add("10.0.0.1")
    }
    #expect(quotas.judge("10.0.0.9", hasDescriptors: true) == .tooManyFromAddress(limit: 2))
    #expect(quotas.judge("10.0.0.1", hasDescriptors: true) == .welcome)
    #expect(quotas.judge("10.0.0.2", hasDescriptors: true) == .tooManyFromAddress(limit: 0))
    quotas.remove("10.0.0.9")
    #expect(quotas.judge("10.0.0.9", hasDescriptors: true) == .welcome)
    #expect(quotas.count == 3)
  }

  @Test func allPlacesMayBeTaken() {
    var quotas = quotas { $0.all = 1 }
    #expect(quotas.judge("a", hasDescriptors: true) == .welcome)
    quotas.add("a")
    #expect(quotas.judge("b", hasDescriptors: true) == .full)
    quotas.remove("a")
    #expect(quotas.judge("b", hasDescriptors: false) == .full)
  }

  /// Ten connections a second. All ten may arrive at once.
  @Test func newConnectionsComeAtARate() {
    var quotas = quotas { $0.newPerSecond = 10 }
    let start: Int64 = 5_000_000_000
    for _ in 0..<10 { #expect(quotas.created(at: start) == 0) }
    #expect(quotas.created(at: start) == 100)
    #expect(quotas.created(at: start + 100_000_000) == 100)
    #expect(quotas.created(at: start + 2_000_000_000) == 0)
    var unlimited = ConnectionQuotas()
    for _ in 0..<1000 { #expect(unlimited.created(at: start) == 0) }
  }

  /// KIP-612. The first ten seconds count together.
  @Test func anAddressMakesSoManyConnectionsASecond() {
    let key = ClientQuotaKey.connectionCreationRate.rawValue
    var quotas = ClientQuotas()
    quotas.set(key, of: ClientQuotaEntity(ip: .standard), to: 1)
    quotas.set(key, of: ClientQuotaEntity(ip: .named("0:0::1")), to: 3)
    let throttle = ClientThrottle(QuotaMeter.Windows())
    func accepted(from address: String, second: Int64) -> Int {
      (0..<50).count { _ in
        throttle.connected(from: address, by: quotas, at: .milliseconds(second * 1000)) == .zero
      }
    }
    #expect(accepted(from: "10.0.0.1", second: 100) == 10)
    #expect(accepted(from: "10.0.0.2", second: 100) == 10)
    #expect(accepted(from: "::1", second: 100) == 30)
    #expect(accepted(from: "10.0.0.1", second: 101) == 0)
    #expect(accepted(from: "10.0.0.1", second: 111) == 10)
    quotas.set(key, of: ClientQuotaEntity(ip: .standard), to: 1e-7)
    #expect(accepted(from: "10.0.0.3", second: 111) == 10, "one a second is the least")
    quotas.set(key, of: ClientQuotaEntity(ip: .standard), to: nil)
    #expect(accepted(from: "10.0.0.1", second: 111) == 50)
  }

  @Test func limitsComeFromSettings() {
    let settings = [
      "max.connections": "100", "max.connections.per.ip": "2147483647", "max.connection.creation.rate": "5",
      "max.connections.per.ip.overrides": "127.0.0.1:7, [::1]:8,localhost:9",
    ]
    let limits = ConnectionQuotas.Limits(SettingSources(file: settings))
    #expect(limits.all == 100 && limits.perAddress == 2_147_483_647 && limits.newPerSecond == 5)
    #expect(limits.overrides == ["127.0.0.1": 9, "0:0:0:0:0:0:0:1": 8])
    var zeros = settings.mapValues { _ in "0" }
    zeros["max.connections.per.ip.overrides"] = ""
    let none = ConnectionQuotas.Limits(SettingSources(file: zeros))
    #expect(none.all == 1 && none.perAddress == 1 && none.newPerSecond == 1, "nobody could take that back")
    zeros["max.connections.per.ip.overrides"] = "::1:5"
    let one = ConnectionQuotas.Limits(SettingSources(file: zeros))
    #expect(one.perAddress == 0 && one.overrides == ["0:0:0:0:0:0:0:1": 5])
    for bad in ["x", "a:", "a:-1", ":5", "a:99999999999"] { #expect(BrokerConfiguration.connectionLimits(bad) == nil) }
  }

  @Test func onlyBatchesMakeLargeFrames() {
    #expect(RequestLimits.maxBytes(0, large: 100 << 20) == 100 << 20)
    #expect(RequestLimits.maxBytes(11, large: 100 << 20) == 100 << 20)
    #expect(RequestLimits.maxBytes(3, large: 100 << 20) == RequestLimits.namingBytes)
    #expect(RequestLimits.maxBytes(18, large: 100 << 20) == RequestLimits.smallBytes)
    #expect(RequestLimits.maxBytes(-7, large: 100 << 20) == RequestLimits.smallBytes)
    #expect(RequestLimits.maxBytes(3, large: 1000) == 1000)
  }

  @Test func theMaximumIsThatOfTheLastMinute() {
    var maximum = RecentMaximum()
    let second: Int64 = 1_000_000_000
    maximum.note(7, at: 100 * second)
    maximum.note(3, at: 130 * second)
    #expect(maximum.value(at: 131 * second) == 7)
    #expect(maximum.value(at: 165 * second) == 3)
    #expect(maximum.value(at: 500 * second) == 0)
    maximum.note(1, at: 500 * second)
    #expect(maximum.value(at: 500 * second) == 1)
  }
}
