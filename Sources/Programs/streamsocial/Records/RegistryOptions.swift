import ClusterHost
import CommandLineTool
import Libc
import RecordInspection
import Secrets

/// The options for a schema registry, which `consume`, profiles and the dashboard share.
enum RegistryOptions {
  static let url = Option.text(
    "schema-registry", "URL",
    help: "Decode Avro, Protobuf and JSON Schema with this registry: http[s]://[USER:PASSWORD@]HOST")
  private static let credentials = file("credentials", "A file with USER:PASSWORD for the registry")
  private static let token = file("token", "A file with a bearer token for the registry")
  private static let authorities = file("ca", "Trusted certificates (PEM) for the registry, instead of the system's")
  private static let certificate = file("cert", "A client certificate (PEM) for the registry")
  private static let key = file("key", "Its private key (PEM), unless the certificate's file has it")

  private static let files = [credentials, token, authorities, certificate, key]
  static let options: [OptionSpec] = ([url] + files).map(\.spec).under("Options for a schema registry")

  private static func file(_ name: String, _ help: String) -> Option<String> {
    .text("schema-registry-\(name)-file", "FILE", kind: .path, help: help)
  }

  /// Nil without `--schema-registry`. It makes no request yet.
  static func registry(_ arguments: Arguments) throws -> SchemaRegistry? {
    func refusal(_ message: String) -> UsageError { UsageError(message, path: arguments.path) }
    for option in files where arguments.has(option) {
      guard arguments.has(url) else { throw refusal("--\(option.spec.name) needs --schema-registry") }
      guard Libc.access(arguments[option], R_OK) == 0 else {
        throw refusal("--\(option.spec.name): cannot read \(arguments[option]): \(errorText())")
      }
    }
    guard arguments.has(url) else { return nil }
    // The message does not repeat the URL, which may have a password.
    guard var access = RegistryAccess(url: arguments[url]) else {
      throw refusal("--schema-registry must have the form https://[USER:PASSWORD@]HOST[:PORT][/PATH] or http://…")
    }
    guard [access.authorization != nil, arguments.has(credentials), arguments.has(token)].count(where: { $0 }) <= 1
    else {
      throw refusal(
        "use only one of USER:PASSWORD in --schema-registry, --\(credentials.spec.name) and --\(token.spec.name)")
    }
    if arguments.has(credentials) {
      access.authorization = try header(from: credentials, arguments) { RegistryAccess.basic($0) }
    }
    if arguments.has(token) {
      access.authorization = try header(from: token, arguments) { "Bearer \(String(decoding: $0, as: UTF8.self))" }
    }
    if arguments.has(authorities) { access.authorities = arguments[authorities] }
    if arguments.has(certificate) {
      let keyFile = arguments[arguments.has(key) ? key : certificate]
      access.clientCertificate = .init(certificate: arguments[certificate], key: keyFile)
    } else if arguments.has(key) {
      throw refusal("--\(key.spec.name) needs --\(certificate.spec.name)")
    }
    return SchemaRegistry(access)
  }

  /// The given options, checked, as a profile stores them.
  static func forProfile(_ arguments: Arguments) throws -> [String: String] {
    guard try registry(arguments) != nil else { return [:] }
    guard RegistryAccess(url: arguments[url])?.authorization == nil else {
      throw UsageError(
        "a profile stores no password. Put USER:PASSWORD into a file, and give --\(credentials.spec.name) FILE",
        path: arguments.path)
    }
    var values = [url.spec.name: arguments[url]]
    for option in files where arguments.has(option) {
      values[option.spec.name] = LocalFiles.fromRoot(arguments[option])
    }
    return values
  }

  /// The registry of the command's profile, or the one that `up` has saved for its cluster. Nil if there is none.
  static func savedRegistry(_ arguments: Arguments) throws -> SchemaRegistry? {
    let words = try savedValues(arguments).map { "--\($0.key)=\($0.value)" }
    let command: Command = Command("", summary: "", options: options, examples: [])
    guard case .run(_, let saved) = try Parser.parse(words, root: command) else { return nil }
    return try registry(saved)
  }

  private static func savedValues(_ arguments: Arguments) throws -> [String: String] {
    if let profile = CommandConfig.profile { return profile.registryOptions }
    guard case .directory(let path) = SharedOptions.place(arguments) else { return [:] }
    var cluster = ClusterOptions()
    cluster.dataDirectory = path
    let file = OptionsFile(of: cluster)
    guard file.exists else { return [:] }
    let saved = try file.read()
    return options.reduce(into: [:]) { $0[$1.name] = saved.value(of: $1.name) }
  }

  /// Gives the `Authorization` for the first line of the option's file, also after the file has changed.
  private static func header(
    from option: Option<String>, _ arguments: Arguments, _ make: @escaping @Sendable ([UInt8]) -> String
  ) throws -> @Sendable () -> String {
    let secret = try SecretFile.follow(option, arguments, service: "schema registry") { bytes in
      let line = try SecretFile.firstLine(of: bytes)
      guard !line.isEmpty else { throw SecretError("the file is empty") }
      return make(line)
    }
    return { secret.value }
  }
}
