import Peers
import Primitives
import Simulator
import Testing
import Wire

@testable import Broker

/// Requests that a broker forwards to the controller.
extension NodeClusters {
  /// Goal: a client that waits only briefly costs nobody else an answer. Method: two clients of a
  /// broker create topics while the controller is paused. One of them waits only for half of the pause.
  @Test func whoWaitsBrieflyDisturbsNobody() throws {
    // With these settings, the paused node remains the controller, and no broker is fenced.
    let cluster = try NodeCluster(
      seed: 1, narrates: true,
      settings: """
        broker.session.timeout.ms=9000
        controller.quorum.fetch.timeout.ms=10000
        controller.quorum.request.timeout.ms=10000
        """)
    defer { cluster.end() }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    let controller = try #require(cluster.nodes.firstIndex { $0?.isActiveController == true })
    cluster.hosts[controller].process?.pause(for: .seconds(2))
    var codes: [String: Int16] = [:]
    var channels: [PeerChannel] = []
    for (name, timeout) in [("patient", 30_000), ("brief", 1000)] as [(String, Int32)] {
      var wanted = CreateTopicsRequest.CreatableTopic()
      wanted.name = name
      wanted.numPartitions = 1
      wanted.replicationFactor = 3
      var creation = CreateTopicsRequest()
      creation.topics = [wanted]
      creation.timeoutMs = timeout
      let channel = cluster.makeChannel((controller + 1) % 3)
      channel.send(creation, version: 7, timeout: .seconds(60)) { result in
        codes[name] = (try? result.get())?.topics.first?.errorCode
      }
      channels.append(channel)
    }
    cluster.world.run(for: .seconds(60)) { codes.count == 2 }
    #expect(codes == ["patient": 0, "brief": ErrorCode.requestTimedOut.rawValue])
    for channel in channels { channel.close() }
  }
}
