import Primitives
import Security
import WebTokens

extension ClientSecurity {
  /// The encryption and login of a file of client properties, as a text that needs no other file. A mirror's brokers
  /// get it, and they run on other machines. Empty if the file asks for neither.
  package static func portable(file: String) throws(ClientError) -> String {
    let (security, properties) = (try ClientSecurity(file: file), try ClientProperties(file: file))
    var lines: [(String, String)] = []
    if let (mechanism, user, password) = security.credentials {
      lines += [("sasl.mechanism", mechanism), ("sasl.username", user), ("sasl.password", password)]
    } else if let source = security.login?.tokens?.source {
      guard source.url.pathOfFileURL == nil else {
        throw properties.problem(
          "a mirror's brokers get their tokens themselves; name the provider's address instead of a file",
          with: TokenSource.urlName)
      }
      lines += [("sasl.mechanism", SaslMechanism.oauthBearer.name)] + source.portable
    }
    if security.isEncrypted { lines.append(("security.protocol", "SSL")) }
    for name in TLSSettings.names where security.isEncrypted {
      guard let value = try properties.value(name) else { continue }
      guard name.hasSuffix(".location"), !value.isEmpty else {
        lines.append((name, value))
        continue
      }
      guard let bytes = SmallFile.bytes(of: value) else { continue }
      lines += [(name, "\(name).base64"), ("\(name).base64", Base64.text(bytes))]
    }
    let text = lines.map { PropertiesFile.line($0, $1) }.joined(separator: "\n")
    guard text.utf8.count <= Int16.max else {
      throw properties.problem(
        "its keystore and truststore are too large for a mirror (24 KB); keep only the source's CA in them")
    }
    return text
  }
}
