import Primitives
import Settings
import Testing
import Wire

@testable import ClusterQueries
@testable import Takeover

@Suite struct ShareGroupAudits {
  private let place = TopicPartition("jobs", PartitionID(0))
  private var survey = Survey()
  private var audit: Audit { Audit(MirrorDefinition(name: "east"), survey) }

  init() {
    var response = MetadataResponse()
    response.topics = [MetadataResponse.MetadataResponseTopic()]
    response.topics[0].name = place.topic
    survey.source.metadata = ClusterMetadata(response)
    survey.source.ends = [place: 9]
    survey.source.rights = .noAuthorizer
    survey.source.groups = [workers(at: 5)]
    survey.here.groups = []
  }

  private func workers(at start: Int64) -> GroupFacts {
    GroupFacts(id: "workers", coordinator: "", hasMembers: false, offsets: [place: start], isShareGroup: true)
  }

  @Test mutating func startsAreComparedAndCovered() {
    survey.here.groups = [workers(at: 4)]
    #expect(audit.groupsWithOtherOffsets(after: []) == ["workers"])
    survey.here.groups = [workers(at: 5)]
    #expect(audit.groupsWithOtherOffsets(after: []) == [])
    #expect(Coverage(audit).shareGroups == ["workers"] && Coverage(audit).unseen == [])
  }

  @Test mutating func aClusterWithoutShareGroupsIsNotAwaitedButNamesThem() {
    survey.here.servesShareGroups = false
    #expect(audit.groupsWithOtherOffsets(after: []) == [])
    #expect(Coverage(audit).groups == 0)
    #expect(Coverage(audit).unseen.map { $0.hasSuffix("share groups: workers") } == [true])
  }
}
