import Testing
import Wire

@testable import Monitor

struct GroupRotationTests {
  private func groups(_ count: Int, _ state: String) -> [GroupRotation.Group] {
    (0..<count).map { number in
      var group = GroupRotation.Group()
      group.groupId = "\(state)-\(number)"
      group.groupState = state
      return group
    }
  }

  @Test func aSmallListIsRequestedAndAskedWholeInEachRound() {
    var rotation = GroupRotation()
    for _ in 0..<3 {
      #expect(rotation.needsList)
      rotation.note(listed: groups(5, "Empty") + groups(5, "Stable"))
      let (due, waiting) = rotation.advance()
      #expect(due.count == 10 && waiting.isEmpty)
    }
  }

  @Test func everyGroupGetsItsTurnAndIdleOnesDoNotDelayTheOthers() {
    let all = groups(4_100, "Empty") + groups(3, "Stable")
    var rotation = GroupRotation()
    var asked: Set<String> = []
    var lists = 0
    for _ in 0..<17 {
      if rotation.needsList {
        rotation.note(listed: all)
        lists += 1
      }
      let (due, waiting) = rotation.advance()
      #expect(due.count == GroupRotation.groupsPerRound + 3 && due.count + waiting.count == all.count)
      #expect(due.count { $0.groupState == "Stable" } == 3)
      asked.formUnion(due.map(\.groupId))
    }
    #expect(asked.count == all.count)
    #expect(lists == 6)
  }
}
