/// Asks several candidates for the same thing, one after the other, until one answers.
package enum FirstAnswer {
  /// The error of each candidate, in order.
  package struct Failures: Error { package var errors: [BrokerError] }

  private enum Event<Value: Sendable>: Sendable {
    case answered(Value)
    case failed(Int, BrokerError)
    case isSilent(Int)
  }

  /// Returns the first answer, without waiting for the others.
  ///
  /// - Parameter headStart: how long to wait before the next candidate is also asked. A paused broker accepts
  ///   connections but never answers.
  package static func of<Candidate: Sendable, Value: Sendable>(
    _ candidates: [Candidate], headStart: Duration = .milliseconds(250),
    _ ask: @escaping @Sendable (Candidate) async throws(BrokerError) -> Value
  ) async -> Result<Value, Failures> {
    let (events, tell) = AsyncStream.makeStream(of: Event<Value>.self)
    var errors = [BrokerError?](repeating: nil, count: candidates.count)
    var asked = 0
    func askNext() {
      guard asked < candidates.count else { return }
      let (index, candidate) = (asked, candidates[asked])
      asked += 1
      Task {
        do throws(BrokerError) { tell.yield(.answered(try await ask(candidate))) } catch {
          tell.yield(.failed(index, error))
        }
      }
      Task {
        try? await Task.sleep(for: headStart)
        tell.yield(.isSilent(index))
      }
    }
    askNext()
    for await event in events {
      switch event {
      case .answered(let value): return .success(value)
      case .failed(let index, let error):
        errors[index] = error
        if index == asked - 1 { askNext() }
      case .isSilent(let index): if index == asked - 1 { askNext() }
      }
      if errors.allSatisfy({ $0 != nil }) { break }
    }
    return .failure(Failures(errors: errors.compactMap { $0 }))
  }
}
