import Machine
import Primitives
import Replication

/// Appends that wait until their partitions' replicas have them. The replication cores know them by tokens.
final class Acknowledgements {
  // Each change ends before other code runs.
  @exclusivity(unchecked) private var waiting: [UInt64: (ErrorCode) -> Void] = [:]
  @exclusivity(unchecked) private var lastToken: UInt64 = 0
  /// After a failure, thousands of requests may have waited for the same replica.
  let paced: PacedWork

  init(_ loop: any Loop) { paced = PacedWork(loop, "acknowledgements", longest: .milliseconds(5)) }

  func add(_ replicated: @escaping (ErrorCode) -> Void) -> UInt64 {
    lastToken += 1
    waiting[lastToken] = replicated
    return lastToken
  }

  /// The batch was replicated, or will not be.
  func answer(_ token: UInt64, _ code: ErrorCode) {
    guard let index = waiting.index(forKey: token) else { return }
    let replicated = waiting.remove(at: index).value
    replicated(code)
  }

  /// Whether the answers among so many effects need `answerInTurns`: they are many, or earlier ones still wait.
  func mustBePaced(_ effects: Int) -> Bool { effects > 500 || paced.isBusy }

  /// Answers in several turns of the loop, in order.
  func answerInTurns(_ effects: [ReplicationEffect]) {
    paced.add(effects) { [weak self] effect in
      if case .acknowledge(let token, let code) = effect { self?.answer(token, code) }
    }
  }

  /// Forgets the appends, because they hold their connections.
  func release() {
    waiting = [:]
    paced.release()
  }
}
