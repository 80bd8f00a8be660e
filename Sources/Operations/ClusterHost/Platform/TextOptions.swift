import CommandLineTool

/// The options that say which texts the gateway accepts.
public enum TextOptions {
  public static let length = withoutDefault(
    Option.integer("max-length", in: 1...65_536, default: 65_536, help: "The most characters of a post or comment"))
  public static let mentions = withoutDefault(
    Option.integer("max-mentions", in: 0...65_536, default: 65_536, help: "The most mentions in a post or comment"))
  public static let url = Option.text(
    "check-url", "URL", default: "",
    help: "Your app's webhook, which allows or rejects each text before it is published",
    showsDefault: false)
  public static let timeout = Option.integer(
    "check-timeout-ms", in: 10...10_000, default: 2000, help: "How long a text waits for the webhook")
  public static let whenAway = Option.choice(
    "check-when-away", ["refuse", "publish"], default: "refuse", help: "What happens to texts while the webhook fails")
  public static let secret = withoutDefault(
    Option.text(
      "check-secret", "FILE", default: "", kind: .path, help: "A secret that signs the requests to the webhook"))

  static let options = [length.spec, mentions.spec, url.spec, timeout.spec, whenAway.spec, secret.spec]

  static func check(_ arguments: Arguments) throws(UsageError) {
    guard arguments.has(url) || arguments.has(timeout) || arguments.has(whenAway) || arguments.has(secret) else {
      return
    }
    guard ["http://", "https://"].contains(where: arguments[url].lowercased().hasPrefix) else {
      throw UsageError(
        "to check texts, give --check-url with an address that begins with http:// or https://", path: arguments.path)
    }
  }

  /// The options that were given, as arguments for another process.
  static func words(_ arguments: Arguments) -> [String] {
    [length, mentions, timeout].filter(arguments.has).flatMap { ["--\($0.spec.name)", "\(arguments[$0])"] }
      + [url, whenAway, secret].filter(arguments.has).flatMap { ["--\($0.spec.name)", arguments[$0]] }
  }

  private static func withoutDefault<Value>(_ option: Option<Value>) -> Option<Value> {
    var option = option
    option.spec.defaultText = nil
    return option
  }
}
