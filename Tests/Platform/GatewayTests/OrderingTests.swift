import Social
import Testing
import Visibility

@testable import Gateway

private let start: Int64 = 1_766_000_000_000

/// A gateway whose results are empty, so that it knows only its recent events.
private struct Writer {
  var stored = WriteFacts()
  private var writeGuard = WriteGuard()
  private var ids = AscendingIDs(seed: 1)

  init() { stored.hasStoredFacts = true }

  /// The refusal's code, or the stamp of the written record relative to `start`.
  mutating func send(_ type: String, by user: Int = 1, at time: Int64, id: Int64? = nil, _ more: String = "") throws
    -> String
  {
    let idField = id.map { #","id":"\#(EventID(atLeast: start + $0))""# } ?? ""
    let target = ["lock", "unlock"].contains(type) ? "" : #","target_id":\#(3 - user)"#
    let body = Array(#"{"type":"\#(type)","user_id":\#(user)\#(target)\#(idField)\#(more)}"#.utf8)
    let list = try body.withUnsafeBufferPointer { try EventList($0, maximum: 1) }
    var batch = Batch(body, list, EventCheck(counts: .standard, now: start + time), ids: &ids)
    writeGuard.refuse(batch.accepted, in: &batch, given: stored)
    if case .failure(let refusal) = batch.entries[0].result { return refusal.code }
    let event = try Event(json: batch.value(of: 0))
    writeGuard.note(event, arrival: start + time)
    return "\(event.stamp(arrival: start + time) - start)"
  }
}

@Test(arguments: [("unlock", "lock"), ("unblock", "block"), ("follow", "unfollow"), ("unmute", "mute")])
func anActionWinsAfterTheClockWasSetBack(_ first: String, _ second: String) throws {
  var writer = Writer()
  #expect(try writer.send(first, at: 7_200_000) == "7200000")
  #expect(try writer.send(second, at: 0) == "7200000")
}

@Test func anOldUnlockIsRefusedUnlessItIsARetry() throws {
  var writer = Writer()
  #expect(try writer.send("unlock", at: 10, id: 10) == "10")
  #expect(try writer.send("lock", at: 20) == "20")
  #expect(try writer.send("unlock", at: 30, id: 10) == "10")
  #expect(try writer.send("unlock", at: 30, id: 11) == "superseded")
}

@Test func anAcceptanceNeedsAKnownRequest() throws {
  var writer = Writer()
  #expect(try writer.send("accept_follower", at: 0) == "no_request")
  writer.stored.hasStoredFacts = false
  #expect(try writer.send("accept_follower", at: 0) == "not_ready")
  #expect(try writer.send("follow", by: 2, at: 10) == "10")
  #expect(try writer.send("accept_follower", at: 20, id: 5) == "11")
}

@Test func aClientCannotChooseItsStamp() throws {
  var writer = Writer()
  #expect(try writer.send("follow", at: 0, #","gateway_stamp":1"#) == "invalid")
  #expect(try writer.send("follow", at: 0, #","gateway_arrival":1"#) == "invalid")
  #expect(try writer.send("lock", at: 0, #","keep_followers":"yes""#) == "invalid")
}

@Test func aSecondLockCannotKeepFollowersUnlessItIsARetry() throws {
  var writer = Writer()
  let keep = #","keep_followers":true"#
  #expect(try writer.send("lock", at: 10, id: 10, keep) == "10")
  #expect(try writer.send("lock", at: 20, id: 10, keep) == "20")
  #expect(try writer.send("lock", at: 30, keep) == "already_locked")
  #expect(try writer.send("lock", at: 40) == "40")
}
