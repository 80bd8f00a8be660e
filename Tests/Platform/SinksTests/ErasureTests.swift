import ConsumerSimulator
import Erasure
import Simulator
import Sinks
import Social
import Testing

/// These seeds kill an erasure at each of its steps. `scripts/simulate --erasure` runs more.
@Test(arguments: 0..<2 as Range<UInt64>) func anErasureLosesNothingThatLives(_ part: UInt64) {
  var total = ErasureCounters()
  for seed in part * 30..<(part + 1) * 30 {
    let outcome = ErasureSimulation(seed: seed).run()
    #expect(outcome.violation == nil, "seed \(seed)")
    total += outcome.counters
  }
  for (name, value) in total.all { #expect(value > 0, "\(name) never happened") }
}

private let now: Int64 = 1_750_000_000_000
private let partition = PartitionName(.userActions, 0)

private func event(_ number: UInt64, _ action: Event.Action) -> Event {
  Event(id: EventID(milliseconds: now, random: (0, number)), user: 7, action)
}

/// The values after an erasure. A second one must change nothing.
private func erased(_ values: [[UInt8]], key: String? = nil) throws -> [String] {
  let deletions = try Deletions(counts: PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1))
  let records = values.enumerated().map {
    StoredRecord(offset: Int64($0), timestamp: now, key: key.map { Array($0.utf8) }, value: $1)
  }
  for record in records { try deletions.note(record, of: partition) }
  return try records.map { record in
    let blank = try Blanking(deletions, now: now).blank(record, of: partition) ?? record
    #expect(try Blanking(deletions, now: now).blank(blank, of: partition) == nil)
    return String(decoding: blank.value ?? [], as: UTF8.self)
  }
}

@Test func aReplacedTextLeavesTheAppsOwnFieldsAndTheMentionsThatStay() throws {
  let post = event(1, .post(text: "old @ada @grace"))
  let value = post.json.dropLast() + #","attachments":[1],"mood":"calm"}"#.utf8
  let first = try erased([Array(value), event(2, .edit(post.postID, text: "new @ADA")).json])[0]
  #expect(first.contains(#""text":"@ada","attachments":[1],"mood":"calm""#))
}

@Test func aDeletionLosesTheFieldsThatTheAppHasSentWithIt() throws {
  let post = event(1, .post(text: "a")).postID
  var takedown = Ruling(.impose, .post(post), by: 3, reason: "unlawful")
  takedown.erases = true
  for deletion in [event(2, .delete(post)), event(2, .unshare(post)), event(2, .rule(takedown))] {
    let left = try erased([Array(deletion.json.dropLast()) + #","row":{"text":"secret"}}"#.utf8])[0]
    #expect(!left.contains("secret"))
    #expect(try Event(json: Array(left.utf8)) == deletion)
  }
}

@Test func aValueOfTheLargestSizeStaysValid() throws {
  var post = event(1, .post(text: "x"))
  post.attachments = []
  post.attachments = Array("\"\(String(repeating: "a", count: Event.maximumBytes - post.json.count - 2))\"".utf8)
  let first = try erased([post.json, event(2, .edit(post.postID, text: "y")).json])[0]
  #expect(try Event(json: Array(first.utf8)).attachments == post.attachments)
}

@Test func invalidAndUnknownRecordsGoWithTheirUser() throws {
  let id = event(1, .deleteAccount).id
  let others = [#"{"user_id":8,"text":"secret"#, #"{"id":"\#(id)","type":"post.2","user_id":8,"text":"secret"}"#]
  let own = ["secret", #"{"user_id":"7","text":"secret"#, #"{"id":"\#(id)","type":"post.2","text":"secret"}"#]
  let values = try erased((others + own).map { Array($0.utf8) } + [event(2, .deleteAccount).json], key: "7")
  #expect(Array(values.prefix(2)) == others)
  #expect(!values.dropFirst(2).contains { $0.contains("secret") })
}

@Test(arguments: Store.allCases) func wordsThatReturnAfterAnErasureAreFound(_ store: Store) throws {
  let world = try World(store)
  let texts = ["deleted", "edited", "living"].map { world.event(1, .post(text: $0)) }
  let names = ["former", "present"].map { world.event(1, .profile([.name: $0])) }
  let leaver = world.event(2, .profile([.name: "leaver"]))
  for event in texts + names + [leaver] { try world.send(event) }
  let before = world.now
  try world.add(1, .delete(texts[0].postID))
  try world.add(1, .edit(texts[1].postID, text: "new"))
  try world.add(2, .deleteAccount)

  func isOutdated(_ event: Event, cut: Int = 0, at time: Int64, erasedUntil: Int64, below: Int64 = 0) throws -> Bool {
    let record = LogRecord(offset: 100, timestamp: time, value: Array(event.json.dropLast(cut)))
    let partition = PartitionName(.userActions, event.partition(MemoryLog.counts))
    return try world.reader.firstOutdated(
      of: [record], in: partition, MemoryLog.counts, erasedUntil: erasedUntil, erasedBelow: below) != nil
  }
  let all = texts + names + [leaver]
  // A copy may have a new timestamp, or keep its own.
  for (time, until) in [(world.now, 0), (before, world.now)] {
    #expect(try all.map { try isOutdated($0, at: time, erasedUntil: until) } == [true, true, false, true, false, true])
  }
  // These deletions have their own records in the log, with their own times.
  #expect(try [texts[0], texts[1], leaver].allSatisfy { try !isOutdated($0, at: before, erasedUntil: 0) })
  #expect(
    try [texts[0], texts[2], leaver].map { try isOutdated($0, cut: 1, at: world.now, erasedUntil: 0) } == [
      true, false, true,
    ])
  #expect(throws: SocialReader.TimelineBehind.self) { try isOutdated(leaver, at: world.now, erasedUntil: 0, below: 99) }
}
