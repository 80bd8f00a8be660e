import Libc
import Secrets
import Synchronization
import WebTokens

/// The keys of one source. A thread of its own reads them again, so no login waits for a provider.
package final class RenewedKeys: KeySupply {
  private let source: KeySource
  private let say: @Sendable (String) -> Void
  private let state: Mutex<(cache: KeyCache, readings: Int)>
  /// Nil unless the source is a file.
  private let file: Mutex<Renewal<KeySource.Saved?>?>

  /// Throws errors that an operator must fix. `say` gets messages for the operator.
  ///
  /// - Parameter waits: whether to ask a provider before returning. A file is always read at once.
  package init(
    _ source: KeySource, waits: Bool, renewingEvery seconds: Double, say: @escaping @Sendable (String) -> Void
  ) throws(AuthenticationError) {
    let saved = source.saved
    let first = waits || source.isFile ? source.read(saved) : nil
    if let reason = first?.mistake { throw AuthenticationError(reason) }
    self.source = source
    self.say = say
    state = Mutex((KeyCache(renewingEvery: seconds), 0))
    file = Mutex(source.isFile ? Renewal(inUse: saved) : nil)
    if let first { apply(first) }
    let failure =
      source.isFile
      ? repeatOnThread(whileAlive: self, microseconds: 500_000) { $0.lookAtFile() }
      : repeatOnThread(whileAlive: self) { $0.renewIfDue() }
    if let failure { say("\(source.name): \(failure)") }
  }

  package var keys: [LoginKey] { state.withLock { $0.cache.keys } }
  package var readings: Int { state.withLock { $0.readings } }
  package func noteUnknownKey() { state.withLock { $0.cache.noteUnknownKey() } }

  private static var steadySeconds: Double { Double(clockNanoseconds(CLOCK_MONOTONIC)) / 1e9 }

  private func renewIfDue() {
    if state.withLock({ $0.cache.isDue(at: Self.steadySeconds) }) { apply(source.read(nil)) }
  }

  /// A login that waits for the next reading also waits until a changed file has settled.
  private func lookAtFile() {
    let isChanging = file.withLock { file in
      _ = file?.look(read: { source.saved }, use: { apply(source.read($0)) })
      return file?.isChanging == true
    }
    if !isChanging { state.withLock { $0.readings += 1 } }
  }

  private func apply(_ reading: KeyCache.Reading) {
    let news = state.withLock { state in
      state.readings += 1
      return state.cache.apply(reading, at: Self.steadySeconds)
    }
    if let news { say("\(source.name): \(news)") }
  }
}

/// Calls `step` again and again, with pauses. Returns the reason if that is not possible.
func repeatOnThread<Owner: AnyObject & Sendable>(
  whileAlive owner: Owner, microseconds: UInt32 = 100_000, _ step: @escaping @Sendable (Owner) -> Void
) -> String? {
  let code = startThread { [weak owner] in
    while owner.map(step) != nil { usleep(microseconds) }
  }
  return code == 0 ? nil : "no thread can be started to ask it: \(errorText(code))"
}
