import EventLoop
import Primitives
import Results
import Sinks
import Social
import Synchronization
import Testing

@testable import Gateway

@Suite struct AskedFactsTests {
  private static let now: Int64 = 1_766_000_000_000
  private let post = PostID(author: 8, id: EventID(milliseconds: now - 5, random: (0, 1)))
  private let long = TimeSpan.milliseconds(600_000)

  private func batch(_ events: String..., by caller: Caller = .anyone) throws -> Batch {
    let body = Array(events.map { "{\($0)}" }.joined(separator: "\n").utf8)
    var ids = AscendingIDs(seed: 1)
    let list = try body.withUnsafeBufferPointer { try EventList($0, maximum: 9) }
    return Batch(body, list, EventCheck(counts: .standard, now: Self.now, caller: caller), ids: &ids)
  }

  private func codes(_ batch: Batch) -> [String?] {
    batch.entries.map { if case .failure(let refusal) = $0.result { refusal.code } else { nil } }
  }

  /// The codes of a suspension and a post, with empty results.
  private func decide(by caller: Caller, waiting: Int64, isComplete: @escaping (PartitionName) -> Bool) throws
    -> [String?]
  {
    let loop = try EventLoop()
    let facts = AskedFacts(
      loop, SocialReader(directory: "/nonexistent"), .standard,
      timeouts: .init(lookUp: long, resultsMilliseconds: waiting)
    ) { partition, _, _ in isComplete(partition) }
    let events = try batch(
      #""type":"suspend","user_id":3,"target_id":8,"reason":"spam""#, #""type":"post","user_id":3,"text":"a""#,
      by: caller)
    var found: [String?] = []
    facts.applyRules(to: events) {
      found = codes($0)
      facts.close()
      loop.stop()
    }
    loop.run()
    return found
  }

  @Test func aModeratorCannotDecideWhileTheResultsMayLackTheirSuspension() throws {
    #expect(try decide(by: .moderator(3), waiting: 0) { _ in false } == ["not_ready", nil])
    #expect(try decide(by: .anyone, waiting: 0) { _ in false } == [nil, nil], "nobody can suspend a server")
  }

  @Test func aDecisionWaitsForTheModeratorsPartition() throws {
    var asked: [PartitionName] = []
    let found = try decide(by: .moderator(3), waiting: .max) {
      asked.append($0)
      return asked.count == 3
    }
    let own = PartitionName(.userActions, (3 as UserID).partition(of: PartitionCounts.standard[.userActions]))
    #expect(found == [nil, nil] && asked == [own, own, own])
  }

  @Test func anIDIsTakenForAPostOnlyIfCompleteResultsLackIt() {
    let imported = PostReference.app("17", author: nil)
    var search = OriginalSearch([.id(post), imported], own: [])
    search.learn(nil) { _ in true }
    #expect(search.open == [.id(post), imported] && search.originals.isEmpty, "the look-up has failed")
    search.learn([:]) { _ in false }
    #expect(search.open == [.id(post)] && search.originals.isEmpty, "the results are behind")
    search.learn([:]) { _ in true }
    #expect(search.open.isEmpty && search.originals == [.id(post): post])
  }

  @Test func aReactionIsPutOffTogetherWithTheShareThatItNames() throws {
    let ids = [2, 3].map { EventID(milliseconds: Self.now - 1, random: (0, $0)) }
    var events = try batch(
      #""type":"share","user_id":7,"id":"\#(ids[0])","post_id":"\#(post)""#,
      #""type":"like","user_id":9,"post_id":"\#(PostID(author: 7, id: ids[0]))""#,
      #""type":"post","user_id":7,"id":"\#(ids[1])","text":"a""#,
      #""type":"like","user_id":9,"post_id":"\#(PostID(author: 7, id: ids[1]))""#)
    var search = OriginalSearch(Set(events.references.values), own: Set(events.accepted.map(\.postID)))
    search.learn(nil) { _ in true }
    events.putOffReferences(besides: search.originals)
    events.resolve(search.originals, EventCheck(counts: .standard, now: Self.now))
    #expect(codes(events) == ["not_ready", "not_ready", nil, nil])
  }

  @Test func nobodyWaitsForAnOverdueQuery() throws {
    let (loop, answered) = (try EventLoop(), Answered())
    let lookUp = SharedLookUp<Int, Int>(loop, timeout: .milliseconds(1)) { [answered] keys in
      answered.queries.append(keys)
      return {
        // It hangs until its askers have given up.
        while !answered.isReleased.load(ordering: .relaxed) {}
        return 1
      }
    }
    lookUp.ask([1]) { answered.values.append($0) }
    lookUp.ask([2]) {
      answered.values.append($0)
      lookUp.ask([3]) { answered.values.append($0) }
      answered.isReleased.store(true, ordering: .relaxed)
      lookUp.close()
      loop.stop()
    }
    loop.run()
    #expect(answered.values == [nil, nil, nil] && answered.queries == [[1]])
  }

  @Test func aSlowQueryIsOvertakenAndStillAnswered() throws {
    let (loop, answered) = (try EventLoop(), Answered())
    let lookUp = SharedLookUp<Int, Int>(loop, timeout: .milliseconds(1), policy: .overtake) { [answered] keys in
      answered.queries.append(keys)
      return {
        while keys == [1], !answered.isReleased.load(ordering: .relaxed) {}
        return keys.reduce(0, +)
      }
    }
    lookUp.ask([1]) {
      answered.values.append($0)
      lookUp.close()
      loop.stop()
    }
    for key in [2, 3] {
      lookUp.ask([key]) {
        answered.values.append($0)
        answered.isReleased.store(true, ordering: .relaxed)
      }
    }
    loop.run()
    #expect(answered.values == [5, 5, 1] && answered.queries == [[1], [2, 3]])
  }
}

private final class Answered: @unchecked Sendable {
  let isReleased = Atomic(false)
  var queries: [[Int]] = []
  var values: [Int?] = []
}
