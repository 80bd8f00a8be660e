import Social
import Testing

@testable import Gateway

private func use(_ text: String, at time: Int64 = 1) throws -> IDUse {
  let user = try #require(UserID(String(7)))
  return try #require(IDUse(Event(id: EventID(atLeast: time), user: user, .post(text: text)), partition: 0))
}

@Test func anIDIsFreeAgainIfItsEventWasNotStored() throws {
  var ids = RecentIDs()
  _ = ids.reserve(try use("first"))
  let isFreeMeanwhile = ids.reserve(try use("second"))
  ids.release(try use("first"))
  let isFreeAfterwards = ids.reserve(try use("second"))
  #expect(!isFreeMeanwhile && isFreeAfterwards)
}

@Test func theLowerOffsetKeepsAnIDUntilTheLogLosesIt() throws {
  var ids = RecentIDs()
  _ = ids.note(try use("acknowledged here"), at: 8)
  let earlierCounts = ids.note(try use("from another gateway"), at: 7)
  let laterCounts = ids.note(try use("acknowledged here"), at: 8)
  #expect(earlierCounts && !laterCounts)
  ids.forget(partition: 0, from: 7)
  let isFree = ids.reserve(try use("after the loss"))
  #expect(isFree)
}

@Test func theResultsAreAskedAboutIDsThatWereForgotten() throws {
  let hour: Int64 = 3_600_000
  var ids = RecentIDs(generationCount: 1)
  ids.beginReading(now: 0)
  #expect(ids.mayLack(EventID(atLeast: 0)) && !ids.mayLack(EventID(atLeast: hour)))
  for step: Int64 in 0..<3 { _ = ids.note(try use("text", at: hour + step), at: step) }
  #expect(ids.mayLack(EventID(atLeast: hour)) && !ids.mayLack(EventID(atLeast: hour + 1)))
}

@Test func anAnswerWaitsOnlyForTheRecordsOfOthers() {
  var answers = HeldAnswers<String>(readingFrom: 5)
  let ownWait = [5, 6].map { answers.hold("own", at: $0, mayHaveRival: true) }
  #expect(ownWait == [false, false])
  _ = answers.hold("after a gap", at: 8, mayHaveRival: true)
  _ = answers.hold("behind it", at: 9, mayHaveRival: false)
  let early = answers.release()
  answers.noteRead(upTo: 8)
  let due = answers.release()
  #expect(early.isEmpty && due == ["after a gap", "behind it"])
}

@Test func writesGoOnWhileTheLogCannotBeRead() {
  var answers = HeldAnswers<String>(readingFrom: 0)
  _ = answers.hold("first", at: 3, mayHaveRival: true)
  answers.tick()
  answers.tick()
  let overdue = answers.release()
  let waitsMeanwhile = answers.hold("second", at: 5, mayHaveRival: true)
  answers.noteRead(upTo: 6)
  let waitsAfterwards = answers.hold("third", at: 7, mayHaveRival: true)
  #expect(overdue == ["first"] && !waitsMeanwhile && waitsAfterwards)
}
