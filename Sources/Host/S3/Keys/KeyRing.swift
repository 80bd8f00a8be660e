import Libc
import Machine
import Secrets
import Settings
import Synchronization

/// Gives each request valid keys, on any thread. The files that name their source can be replaced.
final class KeyRing: Sendable {
  private let settings: BucketSettings
  private let variables = KeyProfile(variable: environmentVariable)
  private let say: @Sendable (String) -> Void
  /// Nil until the files have named a source.
  private let followed = Mutex<RenewedSecret<KeySource>?>(nil)
  private let leases = Mutex<[KeySource: KeyLease]>([:])
  /// Held by the one thread that asks the source.
  private let renewal = Mutex(())

  private var now: Int64 { Int64(time(nil)) }

  init(_ settings: BucketSettings, say: @escaping @Sendable (String) -> Void) {
    self.settings = settings
    self.say = say
  }

  func source() throws(ObjectFailure) -> KeySource {
    try followed.withLock { followed throws(ObjectFailure) in
      if let followed { return followed.value }
      let first = try KeySource.configured(file: settings.keysFile, variables: variables)
      let secret = RenewedSecret(first)
      let read: @Sendable () throws -> KeySource = { [file = settings.keysFile, variables] in
        try KeySource.configured(file: file, variables: variables)
      }
      secret.follow(named: "the keys", inUse: first, say: say, read: read, open: { $0 })
      followed = secret
      return first
    }
  }

  func keys() throws(ObjectFailure) -> AccessKeys {
    let source = try source()
    if case .fixed(let keys) = source { return keys }
    // Only a thread without valid keys waits for another one's renewal.
    _ = renewal.withLockIfAvailable { _ in renewIfDue(source) }
    if case .success(let keys) = lease(of: source).usable(at: now) { return keys }
    return try renewal.withLock { _ in renewIfDue(source) }.usable(at: now).get()
  }

  func noteRefusal() {
    leases.withLock { leases in
      for source in leases.keys { leases[source]?.noteRefusal() }
    }
  }

  private func lease(of source: KeySource) -> KeyLease { leases.withLock { $0[source] } ?? KeyLease() }

  private func renewIfDue(_ source: KeySource) -> KeyLease {
    var lease = lease(of: source)
    guard lease.isDue(at: now) else { return lease }
    let answer = Result { () throws(ObjectFailure) in try source.fetch(trusting: settings.authorities) }
    lease.note(answer, at: now)
    leases.withLock { [lease] in $0 = [source: lease] }
    return lease
  }
}
