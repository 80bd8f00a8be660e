import IdentityProviders
import Primitives
import Social
import Synchronization
import WebTokens

/// Accepts the JWTs that the app already issues. Other threads renew the keys, so no request waits for a provider.
public final class AppLogin: Sendable {
  public struct Failure: Error, CustomStringConvertible {
    public var description: String
  }

  private static let complainingSeconds = 10.0

  private let rules: WebTokenRules
  private let say: @Sendable (String) -> Void
  /// One for each source, so that a broken one does not keep another's withdrawn keys alive.
  private let supplies: [RenewedKeys]
  private let complainedAt = Mutex<[WebTokenRules.Fault: Double]>([:])

  /// `keys` are files or addresses. `say` gets messages for the operator.
  public init(
    _ rules: WebTokenRules, keys: [String], secretFiles: [String], say: @escaping @Sendable (String) -> Void
  ) throws(Failure) {
    let sources = keys.map(KeySource.init(fileOrAddress:)) + secretFiles.map(KeySource.secretFile)
    self.rules = rules
    self.say = say
    supplies = try sources.map { source throws(Failure) in
      let supply: RenewedKeys
      // Servers and visitors need no provider, so the gateway starts while that is away.
      do throws(AuthenticationError) {
        supply = try RenewedKeys(source, waits: true, renewingEvery: 30, say: say)
      } catch {
        throw Failure(description: "\(source.name): \(error)")
      }
      if supply.keys.contains(where: \.isWeak) {
        say(
          "\(source.name): a secret for HS256 should have at least 32 bytes. Configure a longer one in the token issuer"
        )
      }
      return supply
    }
  }

  /// Nil if the token is not valid. Clients learn no reason, but the log has it. `now`: Unix seconds.
  func user(of token: String, now: Double) -> UserID? {
    let keys = supplies.flatMap(\.keys)
    do throws(WebTokenRules.Fault) {
      guard let user = UserID(try rules.user(of: token, keys: keys, now: now)) else { throw .user }
      return user
    } catch {
      if error == .algorithm || error == .signature {
        for supply in supplies { supply.noteUnknownKey() }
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
      case .audience: ". Compare it, or else client_id, azp, cid or appid, with --jwt-audience"
      case .user: ". The claim of --jwt-user-claim \(UserID.rule)"
      default: ""
      }
    say("refused a JWT, because \(fault.rawValue)\(advice)")
  }
}
