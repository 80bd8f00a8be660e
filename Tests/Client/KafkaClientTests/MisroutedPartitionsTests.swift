import KafkaClient
import Testing

@Suite struct MisroutedPartitionsTests {
  /// Has the layout of librdkafka 2.0 to 2.16. The arguments describe `likes-1`.
  private func statistics(broker: Int, leader: Int) -> String {
    """
    { "brokers":{ "a:9092/1": { "nodeid":1, "toppars":{ "posts-0": { "topic":"posts", "partition":0} } } }, \
    "topics":{ "posts": { "topic":"posts", "age":599, "partitions":{ \
    "0": { "partition":0, "broker":1, "leader":1, "desired":false } , \
    "-1": { "partition":-1, "broker":-1, "leader":-1, "desired":false } } } , \
    "likes": { "topic":"likes", "age":599, "partitions":{ \
    "0": { "partition":0, "broker":12, "leader":12, "desired":false } , \
    "1": { "partition":1, "broker":\(broker), "leader":\(leader), "desired":false } } } , \
    "views": { "topic":"views", "age":599, "partitions":{ } } } , "tx":5 }
    """
  }

  @Test func aPartitionThatStaysOnAnotherBrokerIsAnError() throws {
    var partitions = MisroutedPartitions()
    let (first, second) = (
      partitions.see(statistics(broker: 1, leader: 12)), partitions.see(statistics(broker: 1, leader: 12))
    )
    #expect(first == nil)
    let error = try #require(second)
    #expect(error.isMisrouting)
    #expect(error.description == "librdkafka keeps using broker 1 for likes-1, whose leader is 12")
  }

  @Test(arguments: [
    [[1, 12], [12, 12], [1, 12]], [[1, 12], [12, 1]], [[1, 12], [1, 3]], [[-1, 12], [-1, 12]], [[1, -1], [1, -1]],
  ])
  func movesAndMissingLeadersAreNoError(reports: [[Int]]) {
    var partitions = MisroutedPartitions()
    let errors = reports.compactMap { partitions.see(statistics(broker: $0[0], leader: $0[1])) }
    #expect(errors.isEmpty)
  }
}
