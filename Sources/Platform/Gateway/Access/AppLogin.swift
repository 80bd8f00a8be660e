import KafkaClient
import Primitives
import Social
import Synchronization
import WebTokens

/// Accepts the JWTs that the app already issues. Other threads renew the keys, so no request waits for a provider.
public final class AppLogin: Sendable {
  public struct Trouble: Error, CustomStringConvertible {
    public var description: String
  }

  private static let complainingSeconds = 10.0

  private let rules: WebTokenRules
  private let sources: [KeySource]
  private let say: @Sendable (String) -> Void
  /// One for each source, so that a broken one does not keep another's withdrawn keys alive.
  private let caches: Mutex<[KeyCache]>
  private let complainedAt = Mutex<[WebTokenRules.Fault: Double]>([:])

  /// `keys` are files or addresses. `say` gets messages for the operator.
  public init(
    _ rules: WebTokenRules, keys: [String], secretFiles: [String], say: @escaping @Sendable (String) -> Void
  ) throws(Trouble) {
    let sources = keys.map(KeySource.init(fileOrAddress:)) + secretFiles.map(KeySource.secretFile)
    self.rules = rules
    self.say = say
    self.sources = sources
    caches = Mutex(sources.map { KeyCache(renewingEvery: $0.renewalSeconds) })
    for (index, source) in sources.enumerated() {
      let reading = source.read()
      switch reading {
      case .unusable(let reason), .gone(let reason), .wrong(let reason):
        throw Trouble(description: "\(source.name): \(reason)")
      case .keys(let keys) where keys.contains(where: \.isWeak):
        say("\(source.name): a secret for HS256 should have at least 32 bytes. Give your login a longer one")
      // Servers and visitors need no provider, so the gateway starts without it.
      case .keys, .away: break
      }
      apply(reading, of: index)
      Task.detached { [weak self] in
        while await self?.renewIfDue(index) != nil { try? await Task.sleep(for: .milliseconds(200)) }
      }
    }
  }

  /// Nil if the token is not valid. Clients learn no reason, but the log has it. `now`: Unix seconds.
  func user(of token: String, now: Double) -> UserID? {
    let keys = caches.withLock { $0.flatMap(\.keys) }
    do throws(WebTokenRules.Fault) {
      guard let user = UserID(try rules.user(of: token, keys: keys, now: now)) else { throw .user }
      return user
    } catch {
      if error == .algorithm || error == .signature {
        caches.withLock { caches in for index in caches.indices { caches[index].noteUnknownKey() } }
      }
      if error != .format { complain(of: error, now: now) }
      return nil
    }
  }

  private func complain(of fault: WebTokenRules.Fault, now: Double) {
    guard abs(now - complainedAt.withLock { $0[fault] ?? 0 }) >= Self.complainingSeconds else { return }
    complainedAt.withLock { $0[fault] = now }
    let advice =
      switch fault {
      case .issuer: ". Compare it with --jwt-issuer"
      case .audience: ". Compare it with --jwt-audience"
      case .user: ". The claim of --jwt-user-claim \(UserID.rule)"
      default: ""
      }
    say("refused a JWT, because \(fault.rawValue)\(advice)")
  }

  private static var steadySeconds: Double { Double(MonotonicClock.nanoseconds) / 1e9 }

  private func renewIfDue(_ index: Int) async {
    guard caches.withLock({ $0[index].isDue(at: Self.steadySeconds) }) else { return }
    let source = sources[index]
    apply(await WorkerThread.run { source.read() }, of: index)
  }

  private func apply(_ reading: KeyCache.Reading, of index: Int) {
    guard let news = caches.withLock({ $0[index].apply(reading, at: Self.steadySeconds) }) else { return }
    say("\(sources[index].name): \(news)")
  }
}
