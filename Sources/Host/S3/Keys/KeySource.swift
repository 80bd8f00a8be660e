import Machine
import Primitives
import Settings

/// Where a bucket's keys come from. No source has a default file or address, and one that fails is never replaced by
/// another, so a broker cannot take on an identity that nobody has given to it.
enum KeySource: Hashable {
  case fixed(AccessKeys)
  case process(CredentialProcess)
  case webIdentity(WebIdentity)
  case container(ContainerEndpoint)

  private static let manual = "see docs/reference/stores.md#keys"

  /// Blocks until the source has answered.
  func fetch(trusting authorities: String?) throws(ObjectFailure) -> AccessKeys {
    switch self {
    case .fixed(let keys): keys
    case .process(let process): try process.fetch()
    case .webIdentity(let identity): try identity.fetch(trusting: authorities)
    case .container(let endpoint): try endpoint.fetch(trusting: authorities)
    }
  }

  /// The source in the settings' file, or else in the variables. This only reads files.
  static func configured(
    file: String?, variables: KeyProfile, read: (String) -> String? = SmallFile.text
  ) throws(ObjectFailure) -> KeySource {
    guard let file else { return try configured(by: variables, read: read) }
    guard let text = read(file) else {
      // The setting may be a key itself, by mistake.
      throw ObjectFailure(refusal: "the file in \(Setting.streamsocialRemoteKeysLocation) cannot be read as UTF-8 text")
    }
    if text.first(where: { !$0.isWhitespace }) == "{" { return .fixed(try AccessKeys(json: text, from: file)) }
    let profile = KeyProfile(file: text, profile: nil)
    if let source = try role(in: profile, variables) { return source }
    if let source = try stated(in: profile, variables) { return source }
    if let endpoint = try ContainerEndpoint(profile) { return .container(endpoint) }
    throw ObjectFailure(
      refusal: "\(file) needs the lines aws_access_key_id=… and aws_secret_access_key=…, under [default] if it has "
        + "several profiles; \(manual)")
  }

  private static func configured(
    by variables: KeyProfile, read: (String) -> String?
  ) throws(ObjectFailure) -> KeySource {
    if let source = try stated(in: variables, variables) { return source }
    let files = ["shared_credentials_file", "config_file"]
    for text in files.compactMap({ variables[$0].flatMap(read) }) {
      let profile = KeyProfile(file: text, profile: variables["profile"] ?? "default")
      if let source = try role(in: profile, variables) { return source }
    }
    for name in files {
      guard let file = variables[name] else { continue }
      guard let text = read(file) else {
        throw ObjectFailure(refusal: "the file in AWS_\(name.uppercased()) cannot be read as UTF-8 text")
      }
      let profile = KeyProfile(file: text, profile: variables["profile"] ?? "default")
      if let source = try stated(in: profile, variables) { return source }
    }
    if let profile = variables["profile"] {
      throw ObjectFailure(
        refusal: "the profile \(profile) has no keys in AWS_SHARED_CREDENTIALS_FILE or AWS_CONFIG_FILE; \(manual)")
    }
    if let endpoint = try ContainerEndpoint(variables) { return .container(endpoint) }
    throw ObjectFailure(
      refusal: "the bucket has no keys; name their file in \(Setting.streamsocialRemoteKeysLocation), or set AWS's "
        + "variables; \(manual)")
  }

  /// As in AWS's SDKs, a profile's role takes precedence over its keys, which belong to another identity.
  private static func role(in profile: KeyProfile, _ variables: KeyProfile) throws(ObjectFailure) -> KeySource? {
    guard profile["role_arn"] != nil else { return nil }
    if let identity = try WebIdentity(profile, variables) { return .webIdentity(identity) }
    throw ObjectFailure(
      refusal: "the AWS profile has a role_arn, which works only with web_identity_token_file; to assume the role, "
        + "use another profile with credential_process; \(manual)")
  }

  private static func stated(in profile: KeyProfile, _ variables: KeyProfile) throws(ObjectFailure) -> KeySource? {
    if let id = profile["access_key_id"] {
      guard let secret = profile["secret_access_key"] else {
        throw ObjectFailure(refusal: "the bucket's keys have aws_access_key_id, but no aws_secret_access_key")
      }
      return .fixed(AccessKeys(id: id, secret: secret, token: profile["session_token"]))
    }
    if let command = profile["credential_process"] { return .process(CredentialProcess(command: command)) }
    return try WebIdentity(profile, variables).map(KeySource.webIdentity)
  }
}
