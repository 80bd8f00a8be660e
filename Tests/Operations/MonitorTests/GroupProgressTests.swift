import Testing

@testable import Monitor

/// Groups are judged by their progress (Burrow's rules).
@Suite struct GroupProgressTests {
  var progress = GroupProgress()
  var at: Int64 = 1_000_000
  var end: Int64 = 0
  var committed: Int64 = 0

  private mutating func second(members: Int = 1, produce: Int64 = 0, consume: Int64 = 0) -> GroupView {
    at += 1000
    end += produce
    committed += consume
    let group = ClusterObservation.Group(
      name: "analytics", state: members > 0 ? "Stable" : "Empty", coordinator: 1, members: members,
      positions: [.init(topic: "t", partition: 0, committed: committed)])
    return observe([group])[0]
  }

  private mutating func observe(_ groups: [ClusterObservation.Group], isComplete: Bool = true) -> [GroupView] {
    progress.observe(
      groups, isComplete: isComplete, extents: [.init(topic: "t", partition: 0, start: 0, end: end)], at: at)
  }

  @Test mutating func groupWithoutLagIsOK() {
    var view = second(produce: 100, consume: 100)
    for _ in 0..<30 { view = second(produce: 100, consume: 100) }
    #expect(view.progress == .ok)
    #expect(view.lag == 0)
    #expect(view.lagMilliseconds == 0)
    #expect(view.timeToClear == 0)
    #expect(view.consumedPerSecond == 100)
  }

  @Test mutating func backlogThatShrinksIsOKWithATimeToClear() {
    _ = second(produce: 10_000)
    var view = second(consume: 100)
    for _ in 0..<29 { view = second(consume: 100) }
    #expect(view.progress == .ok)
    #expect(view.lag == 7_000)
    #expect(view.lagTrendPerSecond == -100)
    #expect(view.timeToClear == 70_000)
  }

  @Test mutating func growingLagWarns() {
    var view = second(produce: 100)
    for _ in 0..<20 { view = second(produce: 100, consume: 50) }
    #expect(view.progress == .warn)
    #expect(view.timeToClear == nil)
    #expect(view.lagTrendPerSecond == 50)
  }

  /// Clients commit every few seconds. Each commit lowers the lag, but the group still falls behind.
  @Test mutating func growingLagWarnsEvenIfEachCommitLowersIt() {
    var view = second(produce: 100)
    for number in 1...29 { view = second(produce: 100, consume: number % 5 == 0 ? 250 : 0) }
    #expect(view.progress == .warn)
    for number in 1...60 { view = second(produce: 100, consume: number % 5 == 0 ? 550 : 0) }
    #expect(view.progress == .ok)
  }

  /// The group commits every half minute. This is its usual pace, so 15 s without a commit are normal.
  @Test mutating func slowCommitsAreNoStandstill() {
    var view = second(produce: 100)
    for number in 1...90 {
      view = second(produce: 100, consume: number % 30 == 0 ? 2_900 : 0)
      if number > 60 { #expect(view.progress != .stalled, "second \(number)") }
    }
    // Its last commits took a minute, and now it has not committed for longer.
    for _ in 0..<59 { view = second(produce: 100) }
    #expect(view.progress != .stalled)
    for _ in 0..<2 { view = second(produce: 100) }
    #expect(view.progress == .stalled)
  }

  @Test mutating func membersThatDoNotCommitAreStalled() {
    var view = second(produce: 100)
    for _ in 0..<14 { view = second() }
    #expect(view.progress == .unknown)
    view = second()
    #expect(view.progress == .stalled)
    // Any progress ends this state.
    view = second(consume: 100)
    #expect(view.progress == .ok)
  }

  /// After a quiet time, the first new events do not count as old ones.
  @Test mutating func aGroupIsNotStalledWhenItHadNothingToRead() {
    var view = second(produce: 100, consume: 100)
    for _ in 0..<50 { view = second() }
    for _ in 0..<14 { view = second(produce: 100) }
    #expect(view.progress != .stalled)
    for _ in 0..<2 { view = second(produce: 100) }
    #expect(view.progress == .stalled)
  }

  @Test mutating func groupWithoutMembersIsStopped() {
    for _ in 0..<4 { _ = second(produce: 100, consume: 100) }
    var view = second(members: 0, produce: 1)
    for _ in 0..<20 { view = second(members: 0, produce: 1) }
    #expect(view.progress == .stopped)
  }

  @Test mutating func silentCoordinatorMakesItUnknownNotZero() {
    _ = second(produce: 100)
    at += 1000
    let view = progress.observe([], isComplete: false, extents: nil, at: at)[0]
    #expect(view.progress == .unknown)
    #expect(view.lag == nil)
    #expect(view.lagMilliseconds == nil)
  }

  @Test mutating func unknownEndMakesLagUnknown() {
    at += 1000
    let group = ClusterObservation.Group(
      name: "g", state: "Stable", coordinator: 1, members: 1,
      positions: [.init(topic: "t", partition: 0, committed: 5)])
    let view = progress.observe([group], isComplete: true, extents: [], at: at)[0]
    #expect(view.lag == nil)
    #expect(view.progress == .unknown)
  }

  @Test mutating func groupWithUnknownOffsetsHasUnknownLag() {
    for _ in 0..<3 { _ = second(produce: 100, consume: 50) }
    #expect(progress.consumedPerSecond == 50)
    at += 1000
    let told = ClusterObservation.Group(name: "analytics", state: "Stable", coordinator: 1, members: 2, positions: nil)
    let view = observe([told])[0]
    #expect(view.progress == .unknown)
    #expect(view.lag == nil && view.lagMilliseconds == nil && view.timeToClear == nil)
    #expect(view.state == "Stable" && view.members == 2)
    // A sum without this group would be wrong.
    #expect(progress.consumedPerSecond == nil)
    #expect(second(consume: 50).lag == 100)
  }

  @Test mutating func groupWithoutCommitsHasNoLag() {
    at += 1000
    let view = observe([.init(name: "new", state: "Stable", coordinator: 1, members: 1, positions: [])])[0]
    #expect(view.progress == .unknown)
    #expect(view.lag == nil && view.lagMilliseconds == nil && view.timeToClear == nil)
    #expect(view.committedPartitions == 0)
  }

  /// Share groups, whose members are not known.
  @Test(arguments: [("Stable", .stalled), ("Empty", .stopped), (nil, .unknown)] as [(String?, GroupView.Progress)])
  mutating func unknownMembersFollowFromTheState(_ state: String?, _ expected: GroupView.Progress) {
    end = 100
    var view: GroupView?
    for _ in 0..<20 {
      at += 1000
      view =
        observe([
          .init(
            name: "g", state: state, coordinator: 1, members: nil,
            positions: [.init(topic: "t", partition: 0, committed: 5)])
        ])[0]
    }
    #expect(view?.progress == expected)
    #expect(view?.members == nil)
  }

  /// If a coordinator does not answer, its groups may still exist.
  @Test mutating func groupsAreForgottenSoonOnlyIfAllCoordinatorsAnswer() {
    _ = second(produce: 1)
    for _ in 0..<200 {
      at += 1000
      #expect(observe([], isComplete: false).map(\.progress) == [.unknown])
    }
    for _ in 0..<101 {
      at += 1000
      _ = observe([], isComplete: false)
    }
    #expect(observe([], isComplete: false).isEmpty)
    _ = second()
    at += 10_000
    #expect(observe([]).count == 1)
    at += 1000
    #expect(observe([]).isEmpty)
  }
}
