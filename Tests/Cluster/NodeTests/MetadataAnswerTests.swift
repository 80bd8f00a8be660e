import Primitives
import Simulator
import Testing
import Wire

@testable import Broker

/// Clients act on a Metadata response at once, so it must not lead them astray.
extension NodeClusters {
  @Test(arguments: 1...UInt64(3)) func metadataNamesABrokerAlsoWhileTheClusterStarts(seed: UInt64) throws {
    let cluster = try NodeCluster(seed: seed)
    defer { cluster.end() }
    for index in 0..<3 { try cluster.start(index) }
    var counts: [Int] = []
    var request = MetadataRequest()
    request.topics = []
    var channels: [AnyObject] = []
    while !counts.contains(3), channels.count < 10_000 {
      let channel = cluster.makeChannel(channels.count % 3)
      channels.append(channel)
      channel.send(request, version: 12, timeout: .seconds(5)) {
        if case .success(let response) = $0 { counts.append(response.brokers.count) }
      }
      cluster.world.run(for: .milliseconds(1))
    }
    #expect(counts.contains(3) && !counts.contains(0))
  }

  @Test func metadataAnnouncesANewTopicOnlyWhenAllBrokersKnowIt() throws {
    let cluster = try startCluster(settings: "auto.create.topics.enable=true")
    defer { cluster.end() }
    let asked = try #require(cluster.nodes.firstIndex { $0?.isActiveController == true })
    cluster.hosts[(asked + 1) % 3].process?.pause(for: .milliseconds(500))
    var request = whoLeads
    request.topics?[0].name = "new"
    try untilDone(cluster, "create it") { cluster.ask(asked, request, version: 12)?.topics.first?.errorCode == 0 }
    let knowing = cluster.nodes.filter { $0?.quorum.image.topicID("new") != nil }.count
    #expect(knowing == 3)
  }

  @Test(arguments: [nil, "", "other"]) func metadataFindsATopicByItsIdWhateverTheName(name: String?) throws {
    let cluster = try startCluster()
    defer { cluster.end() }
    let id = try #require(cluster.ask(0, whoLeads, version: 12)?.topics.first?.topicId)
    var request = whoLeads
    request.topics?[0].name = name
    request.topics?[0].topicId = id
    #expect(cluster.ask(0, request, version: 12)?.topics.map(\.name) == [topic])
  }
}
