import Primitives
import Testing

@Suite struct PrimitivesTests {
  /// Reading and writing Kafka's ids does not change their text.
  @Test func uuidsKeepTheirText() {
    var random = RandomSource(seed: 3)
    for _ in 0..<1000 {
      let id = UUID128.random(using: &random)
      #expect(id.description.count == 22 && !id.description.hasPrefix("-"))
      #expect(UUID128(id.description) == id)
    }
    #expect(UUID128.metadataTopic.description == "AAAAAAAAAAAAAAAAAAAAAQ")
    #expect(UUID128("AAAAAAAAAAAAAAAAAAAAAA") == .zero)
    #expect(UUID128("too short") == nil)
    #expect(UUID128("*AAAAAAAAAAAAAAAAAAAAA") == nil)
  }

  @Test func sameSeedSameChance() {
    var a = RandomSource(seed: 42).stream("election")
    var b = RandomSource(seed: 42).stream("election")
    var c = RandomSource(seed: 42).stream("network")
    let draws = (0..<100).map { _ in a.next() }
    #expect(draws == (0..<100).map { _ in b.next() })
    #expect(draws != (0..<100).map { _ in c.next() })
  }

  @Test func spansDoNotOverflow() {
    #expect(Instant.zero + .milliseconds(.max) == .distantFuture)
    #expect(TimeSpan.seconds(2) == .milliseconds(2000))
  }
}

@Test func binarySearchFindsTheFirstMatch() {
  for count in 0...9 {
    for first in 0...count {
      let found = Array(0..<count).binarySearch { $0 >= first }
      #expect(found == first)
    }
  }
}

@Test func hostsAreSplitFromTheirNumbers() {
  func split(_ text: String) -> String? { text.hostAndNumber(UInt16.self).map { "\($0.host) \($0.number)" } }
  #expect(split("kafka-1:9092") == "kafka-1 9092")
  #expect(split("[::1]:9092") == "::1 9092")
  for text in ["kafka-1", "kafka-1:", "kafka-1:65536", "kafka-1:-1"] { #expect(split(text) == nil) }
}
