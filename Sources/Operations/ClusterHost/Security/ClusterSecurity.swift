import KafkaClient
import Primitives

/// The security of a local cluster: an authority of its own, a certificate for each node, and an administrator.
///
/// It is created once. All files are in the cluster's directory, and only their owner can read them.
public struct ClusterSecurity: Sendable {
  let directory: String
  private static let administrator = "admin"
  private static let serversName = "bootstrap.servers"

  /// The file with the properties that Kafka's clients need for the cluster in a directory.
  public static func clientFile(in directory: String) -> String { "\(directory)/client.properties" }

  /// Whether the cluster in a directory is secure. If `client.properties` is lost, it must not let everybody in, so any
  /// node's certificate also counts, and so do settings that name one.
  package static func isUsed(in directory: String) -> Bool {
    if LocalFiles.exists(clientFile(in: directory)) { return true }
    return (LocalFiles.names(in: directory) ?? []).filter { $0.hasPrefix("broker-") }.contains { node in
      let certificate = "/\(node)/certificate.pem"
      return LocalFiles.exists(directory + certificate)
        || LocalFiles.read("\(directory)/\(node)/server.properties")?.contains(certificate) == true
    }
  }

  private var certificates: ClusterCertificates { ClusterCertificates(in: directory) }
  private func certificateFile(of broker: Int32) -> String { "\(directory)/broker-\(broker)/certificate.pem" }

  /// Creates missing files, and renews certificates in time. After this call, all clients of this process use these
  /// files.
  ///
  /// - Parameter say: gets warnings about certificates.
  static func prepare(_ options: ClusterOptions, say: (String) -> Void) throws(ClusterError) -> ClusterSecurity {
    let security = ClusterSecurity(directory: options.dataDirectory)
    for node in options.nodes { try security.provideCertificate(of: node.id, options, say: say) }
    if let warning = security.certificates.warning { say(warning) }
    let file = clientFile(in: options.dataDirectory)
    // The ports may have changed since the last start. Everything else stays, also the user's changes.
    let text = LocalFiles.read(file) ?? security.clientProperties()
    try LocalFiles.write(PropertiesFile.text(text, setting: serversName, to: options.servers), to: file)
    try checkMechanism(of: file, options)
    try CommandConfig.useFile(ofClusterIn: options.dataDirectory)
    return security
  }

  /// The supervisor could not see the brokers start if they did not offer the mechanism of its own login.
  private static func checkMechanism(of file: String, _ options: ClusterOptions) throws(ClusterError) {
    let names = ["listener.name.clients.sasl.enabled.mechanisms", "sasl.enabled.mechanisms"]
    let given = names.compactMap { name in options.brokerProperties.last { $0.name == name } }
    guard let offered = given.first, let own = try setting("sasl.mechanism", in: file),
      !offered.value.uppercased().contains(own.uppercased())
    else { return }
    throw ClusterError(.environment, "the administrator in \(file) uses \(own). Add it to \(offered.name)")
  }

  func provideCertificate(of node: Int32, _ options: ClusterOptions, say: (String) -> Void) throws(ClusterError) {
    try LocalFiles.makeDirectory(options.directory(of: node))
    try certificates.provide(node: node, hosts: ["127.0.0.1", "::1", "localhost"], in: certificateFile(of: node), say: say)
  }

  /// After the cluster's directory was moved or restored elsewhere, its clients must find the authority there.
  static func correctClientFile(in directory: String) throws(ClusterError) {
    let file = clientFile(in: directory)
    let name = "ssl.truststore.location"
    let text = LocalFiles.read(file) ?? ""
    let own = ClusterCertificates(in: directory).authorityFile
    guard let stated = try? setting(name, in: file), LocalFiles.exists(own), !LocalFiles.exists(stated) else { return }
    try LocalFiles.write(PropertiesFile.text(text, setting: name, to: try LocalFiles.absolute(own)), to: file)
  }

  /// A value of a client file, with its placeholders replaced.
  static func setting(_ name: String, in file: String) throws(ClusterError) -> String? {
    let properties = PropertiesFile(LocalFiles.read(file) ?? "", name: file)
    do { return try properties.settings(from: .system) { $0 == name }.first { $0.key == name }?.value } catch {
      throw ClusterError(.environment, error.description)
    }
  }

  /// Writes the new password of this process's user into its client file, if that file belongs to a local cluster.
  /// Returns whether it does.
  package static func keep(_ password: String) throws(ClusterError) -> Bool {
    guard let named = CommandConfig.file, let file = try? LocalFiles.absolute(named),
      let login = ClientSecurity.ofThisProcess.credentials,
      let slash = file.lastIndex(of: "/"), case let directory = String(file[..<slash]), file == clientFile(in: directory),
      (try? ClusterDirectory(directory).description()) != nil, let text = LocalFiles.read(file)
    else { return false }
    let value =
      "\(login.mechanism == "PLAIN" ? module : scramModule) required "
      + "username=\(quoted(login.user)) password=\(quoted(password));"
    try LocalFiles.write(PropertiesFile.text(text, setting: "sasl.jaas.config", to: value), to: file)
    return true
  }

  /// A value for `sasl.jaas.config`. A dollar sign could begin a placeholder.
  private static func quoted(_ text: String) -> String {
    let escapes: [Unicode.Scalar: String] = ["\\": "\\\\", "\"": "\\\"", "$": "\\044"]
    return "\"" + text.unicodeScalars.map { escapes[$0] ?? String($0) }.joined() + "\""
  }

  private func clientProperties() -> String {
    var random = SystemRandomNumberGenerator()
    let password = UUID128.random(using: &random).description
    return """
      security.protocol=SASL_SSL
      sasl.mechanism=PLAIN
      sasl.jaas.config=\(Self.module) required username="\(Self.administrator)" password="\(password)";
      ssl.truststore.type=PEM
      \(PropertiesFile.line("ssl.truststore.location", certificates.authorityFile))
      """
  }

  static let module = "org.apache.kafka.common.security.plain.PlainLoginModule"
  static let scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
  private static let authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

  /// A broker's settings. All but the last work with Apache Kafka, too.
  func properties(of broker: Int32, _ options: ClusterOptions) throws(ClusterError) -> [BrokerProperty] {
    let file = Self.clientFile(in: directory)
    guard let password = (try? ClientSecurity(file: file))?.credentials?.password, !password.isEmpty else {
      throw ClusterError(
        .environment,
        "\(file) does not have the administrator's password. To get a new one, delete this file and add --secure")
    }
    return properties(of: broker, options, password: password)
  }

  func properties(of broker: Int32, _ options: ClusterOptions, password: String) -> [BrokerProperty] {
    // Nodes that came later have their rights by their admission. Apache Kafka needs their names, too.
    let nodeNames = options.nodes.map { "User:CN=node-\($0.id)" }
    let host = "127.0.0.1"
    let clients = "CLIENTS://\(host):\(options.clientPort(of: broker))"
    let nodes = "NODES://\(host):\(options.replicationPort(of: broker))"
    return CommonProperties.listeners([clients, nodes], of: broker, options) + [
      ("listener.security.protocol.map", "CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL"),
      ("inter.broker.listener.name", "NODES"),
      ("ssl.keystore.type", "PEM"), ("ssl.keystore.location", certificateFile(of: broker)),
      ("ssl.truststore.type", "PEM"), ("ssl.truststore.location", certificates.authorityFile),
      ("listener.name.nodes.ssl.client.auth", "required"),
      ("listener.name.controller.ssl.client.auth", "required"),
      ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"),
      (
        "listener.name.clients.plain.sasl.jaas.config",
        "\(Self.module) required user_\(Self.administrator)=\(Self.quoted(password));"
      ),
      // For users that `streamsocial users create` adds.
      ("listener.name.clients.scram-sha-256.sasl.jaas.config", "\(Self.scramModule) required;"),
      ("listener.name.clients.scram-sha-512.sasl.jaas.config", "\(Self.scramModule) required;"),
      ("authorizer.class.name", Self.authorizer),
      ("super.users", (["User:\(Self.administrator)"] + nodeNames).joined(separator: ";")),
    ].filter { name, _ in
      options.brokerIDs.contains(broker) || !name.hasPrefix("listener.name.") || name.hasPrefix("listener.name.controller.")
    }.map { BrokerProperty($0.0, $0.1) }
      + (options.engine == .embedded ? [BrokerProperty("streamsocial.node.principal", "User:CN=node-{id}")] : [])
  }
}
