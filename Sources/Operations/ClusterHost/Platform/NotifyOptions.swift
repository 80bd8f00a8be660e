import CommandLineTool
import Primitives
import Secrets

/// The options that make the gateway send notifications to the app.
public enum NotifyOptions {
  public static let url = Option.text(
    "notify-url", "URL", default: "", help: "Your app's webhook, which gets each notification with its recipient",
    showsDefault: false)
  public static let secret = Option.text(
    "notify-secret", "FILE", default: "", kind: .path,
    help: "The secrets that sign the notifications, one whsec_... on each line. The file may change at any time",
    showsDefault: false)

  static let options = [url.spec, secret.spec]
  private static let prefix = "whsec_"
  private static let rule = "each line must be \(prefix) and at least 24 bytes in base64"

  package static func followSecrets(_ arguments: Arguments) throws(UsageError) -> RenewedSecret<[[UInt8]]> {
    try SecretFile.follow(secret, arguments, service: "gateway") { bytes in
      guard let secrets = secrets(in: bytes) else { throw SecretError(rule) }
      return secrets
    }
  }

  /// The secrets in a file, in the form of Standard Webhooks. Nil if it has none, or anything else.
  private static func secrets(in bytes: [UInt8]) -> [[UInt8]]? {
    guard let lines = try? String(savedText: bytes).split(whereSeparator: \.isWhitespace) else { return nil }
    let secrets = lines.compactMap { Base64.bytes(String($0.dropFirst($0.hasPrefix(prefix) ? prefix.count : 0))) }
    let isValid = !lines.isEmpty && secrets.count == lines.count && secrets.allSatisfy { $0.count >= 24 }
    return isValid ? secrets : nil
  }

  static func check(_ arguments: Arguments) throws(UsageError) {
    guard arguments.has(url) || arguments.has(secret) else { return }
    guard ["http://", "https://"].contains(where: arguments[url].lowercased().hasPrefix) else {
      throw UsageError(
        "to send notifications, give --notify-url with an address that begins with http:// or https://",
        path: arguments.path)
    }
    guard secrets(in: SmallFile.bytes(of: arguments[secret]) ?? []) == nil else { return }
    let problem =
      arguments.has(secret)
      ? "--notify-secret: \(arguments[secret]) must be readable UTF-8 text, and \(rule)"
      : "--notify-url needs --notify-secret FILE"
    throw UsageError(
      "\(problem). This makes such a file:\n  (umask 077; echo \"\(prefix)$(openssl rand -base64 32)\" > notify.secret)",
      path: arguments.path)
  }

  /// The options that were given, as arguments for another process.
  static func words(_ arguments: Arguments) -> [String] {
    [url, secret].filter(arguments.has).flatMap { ["--\($0.spec.name)", arguments[$0]] }
  }
}
