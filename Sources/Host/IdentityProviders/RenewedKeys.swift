import Libc
import Synchronization
import WebTokens

/// The keys of one source. A thread of its own reads them again, so no login waits for a provider.
package final class RenewedKeys: KeySupply {
  private let source: KeySource
  private let say: @Sendable (String) -> Void
  private let state: Mutex<(cache: KeyCache, readings: Int)>

  /// Without `first`, the thread reads the keys at once. `say` gets messages for the operator.
  package init(
    _ source: KeySource, first: KeyCache.Reading?, renewingEvery seconds: Double,
    say: @escaping @Sendable (String) -> Void
  ) {
    self.source = source
    self.say = say
    state = Mutex((KeyCache(renewingEvery: source.isFile ? 1 : seconds), 0))
    if let first { apply(first) }
    if let reason = repeatOnThread(whileAlive: self, { $0.renewIfDue() }) { say("\(source.name): \(reason)") }
  }

  package var keys: [LoginKey] { state.withLock { $0.cache.keys } }
  package var readings: Int { state.withLock { $0.readings } }
  package func noteUnknownKey() { state.withLock { $0.cache.noteUnknownKey() } }

  private static var steadySeconds: Double { Double(clockNanoseconds(CLOCK_MONOTONIC)) / 1e9 }

  private func renewIfDue() {
    if state.withLock({ $0.cache.isDue(at: Self.steadySeconds) }) { apply(source.read()) }
  }

  private func apply(_ reading: KeyCache.Reading) {
    let news = state.withLock { state in
      state.readings += 1
      return state.cache.apply(reading, at: Self.steadySeconds)
    }
    if let news { say("\(source.name): \(news)") }
  }
}

/// Calls `step` ten times a second. Returns the reason if that is not possible.
func repeatOnThread<Owner: AnyObject & Sendable>(whileAlive owner: Owner, _ step: @escaping @Sendable (Owner) -> Void)
  -> String?
{
  let code = startThread { [weak owner] in
    while owner.map(step) != nil { usleep(100_000) }
  }
  return code == 0 ? nil : "no thread can be started to ask it: \(errorText(code))"
}
