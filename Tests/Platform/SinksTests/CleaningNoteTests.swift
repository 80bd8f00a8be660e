import Erasure
import Sinks
import Social
import Testing

private func erasure(at time: Int64) -> Journal {
  var journal = Journal()
  journal.erasedUntil = time
  journal.erasedBelow = [PartitionName(.userActions, 0): time]
  return journal
}

@Test func anErasureIsNotCompleteWhileACopyRemains() {
  var note = CleaningNote(erasure(at: 1).value)
  note.record(erasure(at: 2), copies: ["bucket"], at: 20)
  note.record(erasure(at: 3), copies: ["bucket", "views"], at: 30)
  note = CleaningNote(note.value)
  #expect(note.journal == erasure(at: 3))
  #expect(note.completed == erasure(at: 1))
  #expect(note.copiesSince == 20)

  note.dismiss(["bucket"])
  #expect(note.completed == erasure(at: 1))
  note.record(erasure(at: 3), copies: ["bucket"], at: 40)
  #expect(note.completed == erasure(at: 3))
  #expect(note.copiesSince == nil)
}

@Test func aDismissalEndsWithItsCopy() {
  var note = CleaningNote()
  note.record(erasure(at: 1), copies: ["bucket"], at: 10)
  note.dismiss(["bucket"])
  note = CleaningNote(note.value)
  note.record(erasure(at: 2), copies: ["bucket"], at: 20)
  #expect(note.copies.isEmpty)

  note.record(erasure(at: 3), copies: [], at: 30)
  note.record(erasure(at: 4), copies: ["bucket"], at: 40)
  #expect(note.copies == ["bucket"])
}
