import Social
import Testing
import Visibility

@testable import Gateway

private let now: Int64 = 1_750_000_000_000

/// A gateway whose results stay as they were when user 1 followed so many accounts.
private struct Writer {
  private var stored = WriteFacts()
  private var writeGuard = WriteGuard()
  private var ids = AscendingIDs(seed: 1)

  init(following count: Int) {
    stored.hasStoredFacts = true
    stored.follows.set(stored: Set((0..<count).map { UserID(number: Int64(100 + $0)) }), lapsed: [], of: 1)
    stored.relations.learn(Bond(1, .follow, .user(100)), Relations.State(stamp: 0, holds: true))
  }

  /// Sends one batch. Returns the code of each event.
  mutating func send(_ events: (type: String, target: Int)..., by user: Int = 1) throws -> [String] {
    let lines = events.map { #"{"type":"\#($0.type)","user_id":\#(user),"target_id":\#($0.target)}"# }
    let body = Array(lines.joined(separator: "\n").utf8)
    let list = try body.withUnsafeBufferPointer { try EventList($0, maximum: 10) }
    var batch = Batch(body, list, EventCheck(counts: .standard, now: now), ids: &ids)
    writeGuard.refuse(batch.accepted, in: &batch, given: stored)
    for event in batch.accepted { writeGuard.note(event, arrival: now) }
    return batch.entries.map { entry in
      if case .failure(let refusal) = entry.result { refusal.code } else { "stored" }
    }
  }
}

@Test func theLimitOnFollowsCountsTheBatchAndWhatTheResultsLack() throws {
  var writer = Writer(following: Bond.maximumFollows - 1)
  #expect(try writer.send(("follow", 2), ("follow", 3)) == ["stored", "too_many_follows"])
  #expect(try writer.send(("follow", 3), ("follow", 2), ("follow", 101)) == ["too_many_follows", "stored", "stored"])
  #expect(try writer.send(("unfollow", 102)) == ["stored"])
  #expect(try writer.send(("follow", 3), ("follow", 4)) == ["stored", "too_many_follows"])
}

@Test(arguments: [(0, "stored"), (1, "too_many_follows")])
func aRequestIsAcceptedOnlyWithinItsUsersLimit(_ excess: Int, _ code: String) throws {
  var writer = Writer(following: Bond.maximumFollows + excess)
  #expect(try writer.send(("accept_follower", 1), by: 100) == [code])
}
