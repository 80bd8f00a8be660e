import Libc
import Primitives
import Social
import Synchronization

/// Accepts the JWTs that the app already issues. It notices when the files of keys change, so keys can be rotated
/// without a restart.
public final class AppLogin: Sendable {
  public struct Trouble: Error, CustomStringConvertible {
    public var description: String
  }

  private struct State {
    var keys: [LoginKey]
    /// Unix seconds.
    var readAt = 0.0
    var complainedAt = 0.0
  }

  private static let readingSeconds = 2.0
  private static let complainingSeconds = 10.0

  private let rules: WebTokenRules
  private let keyFiles: [String]
  private let secretFiles: [String]
  private let say: @Sendable (String) -> Void
  private let state: Mutex<State>

  /// `say` gets messages for the operator.
  public init(
    _ rules: WebTokenRules, keyFiles: [String], secretFiles: [String], say: @escaping @Sendable (String) -> Void
  ) throws(Trouble) {
    self.rules = rules
    self.keyFiles = keyFiles
    self.secretFiles = secretFiles
    self.say = say
    state = Mutex(State(keys: try Self.read(keyFiles, secretFiles)))
  }

  /// Nil if the token is not valid. Clients learn no reason, but the log has it. `now`: Unix seconds.
  func user(of token: String, now: Double) -> UserID? {
    state.withLock { state in
      func complain(_ text: String) {
        guard abs(now - state.complainedAt) >= Self.complainingSeconds else { return }
        state.complainedAt = now
        say(text)
      }
      if abs(now - state.readAt) >= Self.readingSeconds {
        state.readAt = now
        do throws(Trouble) { state.keys = try Self.read(keyFiles, secretFiles) } catch {
          complain("\(error). The former keys stay in use")
        }
      }
      do throws(WebTokenRules.Fault) { return try rules.user(of: token, keys: state.keys, now: now) } catch {
        if error != .format { complain("refused a JWT, because \(error.rawValue)") }
        return nil
      }
    }
  }

  private static func read(_ keyFiles: [String], _ secretFiles: [String]) throws(Trouble) -> [LoginKey] {
    var keys: [LoginKey] = []
    for (path, isSecret) in keyFiles.map({ ($0, false) }) + secretFiles.map({ ($0, true) }) {
      guard let bytes = SmallFile.bytes(of: path) else {
        throw Trouble(description: "cannot read \(path): \(errorText())")
      }
      do throws(LoginKey.Mistake) {
        keys += isSecret ? [try LoginKey.secret(in: bytes)] : try LoginKey.keys(in: bytes)
      } catch { throw Trouble(description: "\(path): \(error.reason)") }
    }
    return keys
  }
}
