import KafkaClient
import Primitives
import Testing
import Wire

@testable import Monitor

/// Conclusions from a coordinator's answers about a group.
@Suite struct GroupObservationTests {
  private var listed = ListGroupsResponse.ListedGroup()
  private var described: BrokerProbe.Membership? = (
    "PreparingRebalance", [.init(DescribeGroupsResponse.DescribedGroupMember())]
  )

  init() {
    listed.groupId = "g"
    listed.groupState = "Stable"
    listed.groupType = "classic"
  }

  private func group() -> ClusterObservation.Group {
    BrokerProbe.group(
      listed, described, [.init(topic: "t", partition: 0, committed: 7)], coordinator: 3)
  }

  @Test func theDescriptionIsNewerThanTheList() {
    #expect(group().state == "PreparingRebalance")
    #expect(group().members == 1)
    #expect(group().positions?.map(\.committed) == [7])
    #expect(group().coordinator == 3)
  }

  @Test mutating func aGroupWithoutADescriptionIsNotEmpty() {
    described = nil
    #expect(group().state == "Stable")
    #expect(group().members == nil)
    // Before version 4, lists have no states.
    listed.groupState = ""
    listed.groupType = ""
    #expect(group().state == nil)
  }

  @Test mutating func aConsumerGroupShowsItsOwners() {
    var member = ConsumerGroupDescribeResponse.Member()
    (member.memberId, member.assignment.topicPartitions) = ("m", [.init()])
    (member.assignment.topicPartitions[0].topicName, member.assignment.topicPartitions[0].partitions) = ("t", [0])
    (listed.groupType, described) = ("Consumer", ("Reconciling", [.init(member)]))
    #expect(group().type == "consumer" && group().positions?.map(\.member) == ["m"])
  }
}
