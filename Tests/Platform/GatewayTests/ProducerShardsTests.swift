import Testing

@testable import Gateway

@Suite struct ProducerShardsTests {
  @Test(arguments: 1...12) func eachBrokersPartitionsSpreadOverAllProducers(brokers: Int) {
    for first in 0..<brokers {
      let led = Array(stride(from: first, to: 1000, by: brokers))
      let shards = Dictionary(grouping: led) { ProducerShards.shard(of: Int32($0), among: 4) }
      #expect(shards.keys.sorted() == [0, 1, 2, 3])
      #expect(shards.values.allSatisfy { $0.count * 3 < led.count })
    }
  }
}
