/// The acknowledged events of one partition whose answers wait until the gateway knows all records before them. Another
/// gateway may have written one of those with the same id. Events that follow the gateway's own never wait.
struct HeldAnswers<Answer> {
  private struct Held {
    var answer: Answer
    var offset: Int64
    var isOld = false
  }

  private var held: [Held] = []
  /// The gateway has read or written all records below this offset.
  private var knownEnd: Int64
  /// Reading was too slow, so nothing waits until it has reached this offset.
  private var overdueEnd: Int64 = 0

  init(readingFrom offset: Int64) { knownEnd = offset }

  /// Keeps the answer, or returns false if it can go at once. Answers keep their order.
  mutating func hold(_ answer: Answer, at offset: Int64, mayHaveRival: Bool) -> Bool {
    let mustWait = mayHaveRival && offset > knownEnd && knownEnd >= overdueEnd
    if mustWait || !held.isEmpty {
      held.append(Held(answer: answer, offset: offset))
      return true
    }
    if offset == knownEnd { knownEnd += 1 }
    return false
  }

  mutating func noteRead(upTo end: Int64) { knownEnd = max(knownEnd, end) }

  /// Reading begins again, perhaps because the log has lost its end.
  mutating func restart(at offset: Int64) {
    knownEnd = offset
    overdueEnd = 0
  }

  /// Call it every second. Writes must go on while the log cannot be read, so no answer waits for more than two ticks.
  mutating func tick() {
    if held.first?.isOld == true, let last = held.last { overdueEnd = last.offset }
    for place in held.indices { held[place].isOld = true }
  }

  /// Removes the answers that wait no longer.
  mutating func release() -> [Answer] {
    var due: [Answer] = []
    for next in held {
      guard next.offset <= knownEnd || knownEnd < overdueEnd else { break }
      if next.offset == knownEnd { knownEnd += 1 }
      due.append(next.answer)
    }
    held.removeFirst(due.count)
    return due
  }
}
