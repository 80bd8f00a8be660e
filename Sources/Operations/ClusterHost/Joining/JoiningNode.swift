import CommandLineTool
import KafkaClient
import Libc
import TLS
import Wire

/// Prepares a node that joins a running cluster: reserves its id, and writes its settings and certificates.
package struct JoiningNode {
  package var servers = ""
  package var roles = LocalNode.Roles.broker
  package var directory = ""
  /// Where `server.properties` goes.
  package var settingsFile = ""
  /// All of these are chosen if they are nil.
  package var id: Int32?
  package var host: String?
  package var firstPort: Int?
  package var rack: String?
  /// The node's certificate with its private key. If nil, one is issued by the authority that the client trusts.
  package var certificate: String?
  package var overrides: [BrokerProperty] = []

  package init() {}

  /// Whether an earlier run has written the settings.
  package var hasJoined: Bool { LocalFiles.exists(settingsFile) }

  /// Returns the node's id, and the cluster as it was before. The id is reserved only when nothing else can be missing.
  package func prepare(patience: Duration) async throws -> (id: Int32, before: ClusterReport) {
    let admin = NodeAdmin(servers: servers, patience: patience)
    let report = try await admin.report()
    var settings = JoinedSettings(model: try await admin.settingsOfABroker(also: JoinedSettings.needed))
    let (seed, clusterID, fileUser) = try await admin.call { broker throws(BrokerError) in
      (broker.address, try await broker.clusterState(ofTopics: []).clusterID, try await Self.fileUser(broker))
    }
    guard !LocalFiles.exists("\(directory)/data/meta.properties") else {
      throw ClusterError(.environment, "\(directory) has the data of another node. Choose another --data-dir")
    }
    try LocalFiles.makeDirectory(directory)
    if let end = settingsFile.lastIndex(of: "/") { try LocalFiles.makeDirectory(String(settingsFile[...end])) }
    (settings.directory, settings.clusterID) = (try LocalFiles.absolute(directory), clusterID ?? "")
    (settings.roles, settings.rack, settings.firstPort) = (roles, rack, firstPort)
    (settings.overrides, settings.fileUser) = (overrides, fileUser)
    let controllers = report.nodes.filter { $0.controllerPort > 0 }
    settings.controllers = controllers.map { ServerAddress(host: $0.controllerHost, port: $0.controllerPort) }
    if let old = report.nodes.first(where: { $0.isVoter && $0.controllerPort == 0 }) {
      throw ClusterError(.notPossible, "voter \(old.id) runs an older version. Upgrade all nodes first")
    }
    if report.hasFixedVoters {
      let voters = zip(controllers, settings.controllers).filter(\.0.isVoter)
      settings.fixedVoters = voters.map { "\($0.id)@\($1)" }.joined(separator: ",")
    }
    settings.host = host ?? OwnAddress.toward(seed) ?? OwnAddress.name
    let authority = settings.needsCertificate ? try trustedAuthority() : nil
    var id = id
    if let authority, let certificate {
      (id, settings.host) = try identity(in: certificate, address: settings.host, authority: authority.file)
      // A link stays one, because a renewal may change its target.
      let folder = try LocalFiles.absolute(".")
      func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(folder)/\(path)" }
      settings.givenFiles = (absolute(certificate), absolute(authority.file))
    }
    _ = try settings.text()

    settings.id = try await admin.reserveID(id)
    if let authority, certificate == nil {
      try LocalFiles.write(LocalFiles.read(authority.file) ?? "", to: settings.authorityFile)
      try authority.issuer.issue(node: settings.id, hosts: [settings.host], to: settings.certificateFile)
    }
    try LocalFiles.write(try settings.text(), to: settingsFile)
    return (settings.id, report)
  }

  /// The client's login, unless the cluster's metadata has that user.
  private static func fileUser(
    _ broker: BrokerConnection
  ) async throws(BrokerError) -> (mechanism: String, user: String, password: String)? {
    guard let login = ClientSecurity.ofThisProcess.credentials else { return nil }
    let isStored = try await Admin(broker).users().contains { $0.name == login.user }
    return isStored && login.mechanism != "PLAIN" ? nil : login
  }

  /// The authority in the client's `ssl.truststore.location`.
  private func trustedAuthority() throws(ClusterError) -> (file: String, issuer: ClusterCertificates) {
    guard let client = CommandConfig.file,
      let file = try ClusterSecurity.setting("ssl.truststore.location", in: client),
      LocalFiles.read(file)?.contains("BEGIN CERTIFICATE") == true
    else {
      throw ClusterError(
        .notPossible,
        "the cluster uses TLS. Add --command-config FILE with an administrator's login, and the cluster's authority in "
          + "PEM as ssl.truststore.location")
    }
    let issuer = ClusterCertificates(in: file.lastIndex(of: "/").map { String(file[..<$0]) } ?? ".")
    guard certificate != nil || (LocalFiles.exists(issuer.authorityKeyFile) && LocalFiles.exists(issuer.authorityFile))
    else {
      throw ClusterError(
        .notPossible,
        "the node needs a certificate. In the folder with authority.key, run "
          + "`\(Shell.command("certificates HOST --first-node ID --directory ."))` with an id that the cluster never had. "
          + "Then add: --certificate node-ID.pem")
    }
    return (file, issuer)
  }

  /// The node's id and host according to its certificate.
  private func identity(in file: String, address: String, authority: String) throws(ClusterError) -> (
    id: Int32?, host: String
  ) {
    guard let text = LocalFiles.read(file) else { throw .system("cannot read \(file)") }
    let hosts = host.map { [$0] } ?? [OwnAddress.name, address]
    let names: CertificateNames
    do { names = try CertificateNames(of: text, among: hosts) } catch {
      throw ClusterError(.environment, "\(file) must have a certificate in PEM: \(error)")
    }
    guard text.contains("PRIVATE KEY") else { throw ClusterError(.environment, "\(file) lacks the private key") }
    guard (try? CertificateNames.isSigned(text, byOneOf: LocalFiles.read(authority) ?? "")) == true else {
      throw ClusterError(.environment, "\(file) was not issued by the cluster's authority, \(authority)")
    }
    guard let valid = names.hosts.first else {
      throw ClusterError(
        .environment, "\(file) is not valid for \(hosts.joined(separator: " or ")). Name one of its hosts with --host")
    }
    let named = names.commonName.hasPrefix("node-") ? Int32(names.commonName.dropFirst(5)) : nil
    if let named, let id, named != id { throw ClusterError(.environment, "\(file) is for node \(named), not \(id)") }
    return (named ?? id, valid)
  }
}

/// How other machines reach this one.
enum OwnAddress {
  static var name: String {
    var name = [CChar](repeating: 0, count: 256)
    return gethostname(&name, name.count - 1) == 0 ? String(nullTerminated: name) : "localhost"
  }

  /// The address from which this machine connects to a server. Nothing is sent.
  static func toward(_ server: ServerAddress) -> String? {
    var found: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(server.host, "\(server.port)", nil, &found) == 0, let first = found else { return nil }
    defer { freeaddrinfo(first) }
    // Of a name with both kinds of addresses, listeners usually have the older kind.
    let all = Array(
      sequence(first: first) { $0.pointee.ai_next }.map(\.pointee).filter { $0.ai_protocol == IPPROTO_UDP })
    guard let way = all.first(where: { $0.ai_family == AF_INET }) ?? all.first else { return nil }
    let descriptor = socket(way.ai_family, way.ai_socktype, way.ai_protocol)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var (own, size) = (sockaddr_storage(), socklen_t(MemoryLayout<sockaddr_storage>.size))
    var text = [CChar](repeating: 0, count: 128)
    let isFound = withUnsafeMutablePointer(to: &own) { storage in
      storage.withMemoryRebound(to: sockaddr.self, capacity: 1) { own in
        connect(descriptor, way.ai_addr, way.ai_addrlen) == 0 && getsockname(descriptor, own, &size) == 0
          && getnameinfo(own, size, &text, 128, nil, 0, NI_NUMERICHOST) == 0
      }
    }
    return isFound ? String(nullTerminated: text) : nil
  }
}
