import HostileBytes
import Testing

/// Every decoder reads changed real bytes. `scripts/fuzz` does the same for longer.
///
/// A trap ends the whole run. The last line on standard error then has the input.
@Suite(.serialized) struct HostileBytesTests {
  @Test(arguments: HostileTarget.all.map(\.name))
  func changedBytesHarmNobody(_ name: String) throws {
    let target = try #require(HostileTarget.named(name))
    LastInput.report(for: name)
    #expect(try target.seeds().count > 2)
    try target.run(count: name == "log" ? 200 : 3000, seed: 1) { _, input in LastInput.set(input) }
  }
}
