/// Values that say where keys come from: AWS's variables, or a profile in a file.
///
/// AWS writes one value as `AWS_ROLE_ARN` or `role_arn`, and another as `aws_access_key_id`. All forms are equal here.
struct KeyProfile {
  private var values: [String: String] = [:]

  private static let variables = [
    "access_key_id", "secret_access_key", "session_token", "shared_credentials_file", "config_file", "profile",
    "web_identity_token_file", "role_arn", "role_session_name", "endpoint_url_sts", "container_credentials_full_uri",
    "container_credentials_relative_uri", "container_authorization_token", "container_authorization_token_file",
  ]

  init(variable: (String) -> String?) {
    for name in Self.variables { values[name] = variable("AWS_" + name.uppercased()).map { Self.trimmed($0[...]) } }
  }

  /// Reads a file like AWS's `credentials` or `config`, or one that sets AWS's variables.
  ///
  /// - Parameter wanted: nil for the file's only profile, or else `default`.
  init(file text: String, profile wanted: String?) {
    var profiles: [String: [String: String]] = [:]
    var profile = "default"
    for line in text.split(whereSeparator: \.isNewline) {
      let words = line.split { $0.isWhitespace || $0 == "\"" || $0 == "'" }.prefix { !$0.hasPrefix("#") }
      let entry = words.drop { $0 == "export" }.map { $0 == "[profile" ? "[" : String($0) }.joined(separator: "")
      if entry.hasPrefix("["), entry.hasSuffix("]") { profile = String(entry.dropFirst().dropLast()) }
      let parts = entry.split(separator: "=", maxSplits: 1)
      guard parts.count == 2 else { continue }
      let name = String(parts[0].lowercased().trimmingPrefix("aws_"))
      // A command keeps its spaces and quotes.
      let value = name == "credential_process" ? line.drop { $0 != "=" }.dropFirst() : parts[1]
      profiles[profile, default: [:]][name] = Self.trimmed(value)
    }
    let only = profiles.count == 1 ? profiles.keys.first : nil
    values = profiles[wanted ?? only ?? "default"] ?? [:]
  }

  /// The name is in lower case, and has no `aws_`. An empty value counts as none.
  subscript(name: String) -> String? { values[name].flatMap { $0.isEmpty ? nil : $0 } }

  static func trimmed(_ text: Substring) -> String {
    var rest = text.drop(while: \.isWhitespace)
    while rest.last?.isWhitespace == true { rest.removeLast() }
    return String(rest)
  }
}
