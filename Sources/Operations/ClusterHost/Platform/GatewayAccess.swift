import CommandLineTool
import KafkaClient

/// The options that say who can use the gateway. `up` and `platform` pass them on to it.
public enum GatewayAccess {
  public static let address = Option.text(
    "address", "ADDRESS", default: "127.0.0.1",
    help: "The address that the gateway listens on; on any but loopback, every request needs a token")
  public static let hosts = hostOption(
    help: "Another host name that clients use for the gateway; with any but localhost, every request needs a token")
  public static let origins = checked(
    Option.repeated("origin", "URL", help: "Allow pages of this site to use the API, such as https://app.example"),
    "must be a site without a path, such as https://app.example"
  ) { text in
    let parts = text.split(separator: "/", omittingEmptySubsequences: false)
    return text == "null" || parts.count == 3 && parts[0].hasSuffix(":") && parts[1].isEmpty && isHost(parts[2])
  }
  public static let tokens = tokensOption(keyOption: "--token-key")
  public static let keyFile = Option.text(
    "token-key", "FILE", default: "DIR/platform/token-key", kind: .path,
    help: "The key that signs tokens; created if missing. All gateways of a platform need the same key")
  public static let visitors = Option.flag(
    "visitors", help: "Let people without a token read public posts and profiles; all other requests need a token")

  public static let streams = Option.choice(
    "streams", ["on", "off"], default: "on",
    help: "With off, the gateway serves no live streams, and does not follow the log")

  public static let jwtKeys = Option.repeated(
    "jwt-key", "FILE|URL", kind: .path,
    help: "Accept your app's JWTs: its public keys, as PEM or JWKS. Every request then needs a token"
  )
  public static let jwtSecrets = Option.repeated(
    "jwt-secret", "FILE", kind: .path, help: "The same for HS256: a file with the shared secret")
  public static let jwtIssuer = Option.text(
    "jwt-issuer", "NAME", default: "", help: "The iss that your app's JWTs must have", showsDefault: false)
  public static let jwtAudiences = Option.repeated(
    "jwt-audience", "NAME", help: "An aud that your app's JWTs may have; for those without aud, a client_id or azp")
  public static let jwtUserClaim = Option.text(
    "jwt-user-claim", "NAME", default: "sub", help: "The claim of your app's JWTs that has the user's id")

  public static let jwtModerators = checked(
    Option.repeated(
      "jwt-moderator", "CLAIM=VALUE", help: "What makes the user of a JWT a moderator, such as roles=moderator"),
    "must be a claim and its value, such as roles=moderator"
  ) { $0.dropFirst().contains("=") && !$0.hasSuffix("=") }

  public static let options: [OptionSpec] =
    [address.spec, hosts.spec, origins.spec, streams.spec].under("Options for the platform's API")
    + logins.under("Options for authentication") + TextOptions.options.under("Options for users' texts")
    + NotifyOptions.options.under("Options for notifications")

  private static let logins = [
    tokens.spec, keyFile.spec, jwtKeys.spec, jwtSecrets.spec, jwtIssuer.spec, jwtAudiences.spec, jwtUserClaim.spec,
    jwtModerators.spec, visitors.spec,
  ]

  /// Whether the app's JWTs are accepted. Throws if only some of the necessary options are given.
  @discardableResult
  public static func checkLogin(_ arguments: Arguments) throws(UsageError) -> Bool {
    try TextOptions.check(arguments)
    try NotifyOptions.check(arguments)
    if arguments[visitors], arguments[tokens] == "optional" {
      throw UsageError(
        "with --tokens optional, visitors could write as anybody. Leave it out to use --visitors", path: arguments.path)
    }
    let given = [
      !(arguments[jwtKeys] + arguments[jwtSecrets]).isEmpty, !arguments[jwtIssuer].isEmpty,
      !arguments[jwtAudiences].isEmpty,
    ]
    guard given.contains(false), given.contains(true) || arguments.has(jwtUserClaim) || arguments.has(jwtModerators)
    else { return given[0] }
    throw UsageError(
      "to accept JWTs, give --jwt-key or --jwt-secret together with --jwt-issuer and --jwt-audience",
      path: arguments.path)
  }

  /// The value of `--tokens`. Without it, `always` for a gateway that has keys, or whose brokers would not serve its
  /// clients directly. Otherwise empty.
  package static func tokenRule(_ arguments: Arguments) -> String {
    guard !arguments.has(tokens) else { return arguments[tokens] }
    let hasKeys = [keyFile.spec, jwtKeys.spec, jwtSecrets.spec, visitors.spec].contains {
      arguments.has(named: $0.name)
    }
    return hasKeys || ClientSecurity.ofThisProcess.authenticates ? "always" : ""
  }

  /// The options that were given, as arguments for another process.
  public static func words(_ arguments: Arguments) -> [String] {
    let single = [address, tokens, keyFile, jwtIssuer, jwtUserClaim, streams].filter(arguments.has)
    let repeated = [hosts, origins, jwtKeys, jwtSecrets, jwtAudiences, jwtModerators]
    let flags = arguments[visitors] ? ["--visitors"] : []
    let others = TextOptions.words(arguments) + NotifyOptions.words(arguments)
    return flags + others + single.flatMap { ["--\($0.spec.name)", arguments[$0]] }
      + repeated.flatMap { option in arguments[option].flatMap { ["--\(option.spec.name)", $0] } }
  }

  /// `--host`, which the dashboard has, too.
  public static func hostOption(help: String) -> Option<[String]> {
    checked(Option.repeated("host", "NAME", help: help), "must be one name or name:port, such as social.example") {
      isHost($0[...])
    }
  }

  /// `--tokens`, which the dashboard has, too. Its value is empty if it is not given.
  public static func tokensOption(keyOption: String) -> Option<String> {
    var option = Option.choice(
      "tokens", ["always", "public", "optional"], default: "",
      help: "Which requests need a token: all; only forwarded ones, on loopback without a public --host; or none, "
        + "behind a proxy that authenticates users (default: always, except on loopback without a public --host, "
        + "\(keyOption) or credentials for the brokers)")
    option.spec.defaultText = nil
    return option
  }

  /// What a value of `--tokens` means, as a sentence for the log. Nil if the option was not given.
  public static func explanation(ofTokens rule: String) -> String? {
    [
      "always": "Every request needs a token.",
      "public": "Requests from this machine need no token; those through a proxy need one.",
      "optional": "No request needs a token, so only a proxy that logs users in may reach this port.",
    ][rule]
  }

  private static func isHost(_ text: Substring) -> Bool { !text.isEmpty && !text.contains { "/?#@\\,* ".contains($0) } }

  private static func checked(
    _ option: Option<[String]>, _ fault: String, isValid: @escaping @Sendable (String) -> Bool
  ) -> Option<[String]> {
    var option = option
    option.spec.fault = { isValid($0) ? nil : fault }
    return option
  }
}
