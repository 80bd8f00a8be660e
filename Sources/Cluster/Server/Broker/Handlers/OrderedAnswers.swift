/// Collects the responses about several groups or transactions. They may arrive in any order, and are returned in the
/// order of the request.
final class OrderedAnswers<Row> {
  private var rows: [Row?] = []
  /// The number of missing responses, plus one until `allAsked` is called.
  private var missing = 1
  private let done: ([Row]) -> Void

  init(_ done: @escaping ([Row]) -> Void) { self.done = done }

  /// Returns the place of a response that will arrive later.
  func expect() -> Int {
    missing += 1
    rows.append(nil)
    return rows.count - 1
  }

  func take(_ row: Row, _ place: Int) {
    rows[place] = row
    finishOne()
  }

  func allAsked() { finishOne() }

  private func finishOne() {
    missing -= 1
    if missing == 0 { done(rows.compactMap { $0 }) }
  }
}
