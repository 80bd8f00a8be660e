import Controller
import NodeConfiguration
import Testing

@testable import Broker

/// Topics that are created because a client named them.
@Suite struct AutomaticTopicsTests {
  /// The controller would reject one request for all of them, and the client would wait forever.
  @Test(arguments: [1, 3, 5000])
  func manyTopicsNeedSeveralRequests(_ partitions: Int) throws {
    let text = """
      node.id=1
      log.dirs=/data
      controller.quorum.voters=1@127.0.0.1:2
      listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2
      num.partitions=\(partitions)
      """
    let configuration = try BrokerConfiguration(parsing: text, file: "f")
    let names = (0..<4000).map { "topic-\($0)" }
    var asked: [String] = []
    while asked.count < names.count {
      let request = CreatableTopics.firstRequest(for: names[asked.count...], configuration.sources)
      try #require(!request.topics.isEmpty)
      #expect(request.topics.count * (1 + partitions) <= ControllerConfiguration.mostRecordsPerBatch)
      asked += request.topics.map(\.name)
    }
    #expect(asked == names)
  }
}
