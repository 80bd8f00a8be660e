import Primitives
import Testing
import Wire

@testable import Groups

/// A coordinator's memory is limited, whatever clients send. Existing groups continue to work.
@Suite struct BudgetTests {
  @Test func aMemberThatBringsTooMuchIsRefused() {
    var world = GroupWorld()
    world.budget { $0.total = 16 << 20 }
    let group = world.stableGroup()
    let before = world.shard.heldBytes
    let join = world.join(protocols: [("range", [UInt8](repeating: 0, count: 2 << 20))], version: 3)
    #expect(world.joined(join).errorCode == ErrorCode.groupMaxSizeReached.rawValue)
    #expect(world.shard.heldBytes == before)
    #expect(world.heartbeat(member: group.leader, generation: group.generation) == ErrorCode.none)
    #expect(world.violations == [])
  }

  /// With more members, the group's record would be too large for the log, and nobody would get an assignment.
  @Test func aGroupHasNoMoreMembersThanItsRecordHolds() {
    var world = GroupWorld()
    let group = world.stableGroup(members: 2)
    world.budget { $0.batchBytes = 2 * 70 }
    let join = world.join()
    #expect(world.joined(join).errorCode == ErrorCode.groupMaxSizeReached.rawValue)
    #expect(world.heartbeat(member: group.leader, generation: group.generation) == ErrorCode.none)
    #expect(world.violations == [])
  }

  /// Member ids that clients request but never use (KIP-394) expire.
  @Test func groupsThatNobodyJoinsAreBoundedAndForgotten() {
    var world = GroupWorld { $0.offsetsRetentionCheckIntervalMs = 60_000 }
    let old = world.stableGroup()
    world.budget {
      $0.total = 256 << 10
      $0.room = 128 << 10
    }
    var refused = 0
    for index in 0..<200 {
      let join = world.join("ghost-\(index)")
      if world.joined(join).errorCode == ErrorCode.coordinatorNotAvailable.rawValue { refused += 1 }
      let held = world.shard.heldBytes
      world.budget { $0.room = (128 << 10) - held }
    }
    #expect(refused > 0 && refused < 200)
    #expect(world.shard.heldBytes < 128 << 10)
    #expect(world.heartbeat(member: old.leader, generation: old.generation) == ErrorCode.none)
    expect(&world, ErrorCode.none) { $0.commit(member: old.leader, generation: old.generation, offset: 1) }
    world.advance(200_000)
    #expect(world.shard.groups.keys.allSatisfy { !$0.hasPrefix("ghost") })
    #expect(world.violations == [])
  }

  /// If no memory is free, offsets for new partitions are rejected. Known partitions can still be committed.
  @Test func commitsThatTakeNoMoreRoomAreNeverRefused() {
    var world = GroupWorld()
    expect(&world, ErrorCode.none) { $0.commit(offset: 1) }
    world.budget { $0.room = 0 }
    expect(&world, ErrorCode.none) { $0.commit(offset: 2) }
    expect(&world, .coordinatorNotAvailable) { $0.commit(partition: 1, offset: 2) }
    expect(&world, .coordinatorNotAvailable) { $0.commit("other", offset: 2) }
    #expect(world.fetch() == 2)
    #expect(world.violations == [])
  }

  /// While the log accepts nothing, only a limited number of commits may wait.
  @Test func commitsUnderWayAreBounded() {
    var world = GroupWorld()
    world.budget { $0.total = 1 << 20 }
    world.appendOutcome = nil
    var refused = 0
    for offset in 0..<1000 {
      let commit = world.commit(offset: Int64(offset))
      if !world.isWaiting(commit) {
        #expect(world.error(commit) == .coordinatorNotAvailable)
        refused += 1
      }
    }
    #expect(refused > 500 && refused < 1000)
    while !world.queue.isEmpty { world.endFirst() }
    expect(&world, nil) { $0.commit(offset: 1000) }
    world.endFirst()
    #expect(world.fetch() == 1000)
    #expect(world.violations == [])
  }

  /// Goal: a group can be deleted even if its offsets do not fit into one batch, and this holds up nobody. Method: one
  /// turn writes one batch.
  @Test func aLargeGroupIsDeletedInSeveralTurns() {
    var world = worldWithLargeGroup()
    let deletion = world.delete()
    var batches = 1
    while world.isWaiting(deletion), batches < 100 {
      let before = world.log.count
      world.perform(.timer)
      #expect(world.log.count == before + 1)
      batches += 1
    }
    #expect(batches > 3 && batches < 100)
    #expect(world.error(deletion) == ErrorCode.none)
    #expect(world.shard.groups.isEmpty && world.shard.heldBytes == 0)
    #expect(world.violations == [])
  }

  /// Goal: a deletion that takes several turns does not touch later commits, and nobody waits for ever if another
  /// broker takes over meanwhile.
  @Test(arguments: [false, true]) func aLongDeletionIsInOrderWithWhatFollows(coordinatorMoves: Bool) {
    var world = worldWithLargeGroup()
    let deletion = world.delete()
    let commit = world.commit(partition: 1, offset: 2)
    #expect(world.isWaiting(deletion) && world.isWaiting(commit))
    if coordinatorMoves { world.moveCoordinator() } else { world.advance(0) }
    let outcome = coordinatorMoves ? ErrorCode.notCoordinator : ErrorCode.none
    #expect(world.error(deletion) == outcome && world.error(commit) == outcome)
    #expect(world.fetch(partition: 0) == -1)
    #expect(world.fetch(partition: 1) == (coordinatorMoves ? -1 : 2))
    #expect(world.fetch(partition: 99) == (coordinatorMoves ? 1 : -1))
    #expect(world.violations == [])
  }

  /// The group's offsets need several batches.
  private func worldWithLargeGroup() -> GroupWorld {
    var world = GroupWorld()
    for partition in 0..<100 { _ = world.commit(partition: Int32(partition), offset: 1) }
    world.budget { $0.batchBytes = 1000 }
    return world
  }

  @Test func aCommitThatNoBatchCanHoldIsRefusedAtOnce() {
    var world = GroupWorld()
    world.budget { $0.batchBytes = 40 }
    expect(&world, .invalidCommitOffsetSize) { $0.commit(offset: 1) }
    #expect(world.queue.isEmpty && world.log.isEmpty)
  }
}

/// Checks the error code of a request's response.
private func expect(
  _ world: inout GroupWorld, _ code: ErrorCode?, _ request: (inout GroupWorld) -> RequestToken,
  _ location: SourceLocation = #_sourceLocation
) {
  let token = request(&world)
  #expect(world.error(token) == code, sourceLocation: location)
}

/// In every version of every API, the only error code in the response is NOT_COORDINATOR.
@Test func everyVersionSaysThatThisIsNotTheCoordinator() {
  var commit = OffsetCommitRequest()
  var committed = OffsetCommitRequest.OffsetCommitRequestTopic()
  committed.partitions = [.init(), .init()]
  commit.topics = [committed]
  var fetch = OffsetFetchRequest()
  var fetched = OffsetFetchRequest.OffsetFetchRequestTopic()
  fetched.partitionIndexes = [0, 1]
  fetch.topics = [fetched]
  fetch.groups = [.init()]
  func check<Response: ResponseMessage>(_ request: GroupRequest, _: Response.Type, _ body: (GroupResponse) -> Response?)
  {
    for version in Response.validVersions {
      let response = body(request.refusal(.notCoordinator, version: version))
      let errors = response?.countedFrame(version: version, correlationId: 1).errors
      #expect(errors?.successes == 0, "\(Response.self) \(version)")
      #expect(Set(errors?.failures ?? []) == [ErrorCode.notCoordinator.rawValue], "\(Response.self) \(version)")
    }
  }
  check(.joinGroup(.init()), JoinGroupResponse.self) { if case .joinGroup(let r) = $0 { r } else { nil } }
  check(.syncGroup(.init()), SyncGroupResponse.self) { if case .syncGroup(let r) = $0 { r } else { nil } }
  check(.heartbeat(.init()), HeartbeatResponse.self) { if case .heartbeat(let r) = $0 { r } else { nil } }
  check(.leaveGroup(.init()), LeaveGroupResponse.self) { if case .leaveGroup(let r) = $0 { r } else { nil } }
  check(.offsetCommit(commit), OffsetCommitResponse.self) { if case .offsetCommit(let r) = $0 { r } else { nil } }
  check(.offsetFetch(fetch), OffsetFetchResponse.self) { if case .offsetFetch(let r) = $0 { r } else { nil } }
  check(.offsetDelete(.init()), OffsetDeleteResponse.self) { if case .offsetDelete(let r) = $0 { r } else { nil } }
  check(.listGroups(.init(), among: []), ListGroupsResponse.self) { if case .listGroups(let r) = $0 { r } else { nil } }
  check(.describeGroup("g"), DescribeGroupsResponse.self) {
    guard case .describeGroup(let row) = $0 else { return nil }
    var response = DescribeGroupsResponse()
    response.groups = [row]
    return response
  }
  check(.deleteGroup("g"), DeleteGroupsResponse.self) {
    guard case .deleteGroup(let row) = $0 else { return nil }
    var response = DeleteGroupsResponse()
    response.results = [row]
    return response
  }
}
