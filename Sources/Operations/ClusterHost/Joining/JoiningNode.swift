import ClusterConnection
import CommandLineTool
import KafkaClient
import Libc
import Primitives
import Security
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
  /// The node's certificate with its private key. If nil, one is issued by the CA that the client trusts.
  package var certificate: String?
  package var overrides: [BrokerProperty] = []

  package init() {}

  /// Whether an earlier run has written the settings.
  package var hasJoined: Bool { LocalFiles.exists(settingsFile) }

  /// Returns the node's id, and the cluster as it was before. The id is reserved only when nothing else can be missing.
  package func prepare(timeout: Duration) async throws -> (id: Int32, before: ClusterReport) {
    let admin = NodeAdmin(servers: servers, timeout: timeout)
    let report = try await admin.report()
    let files = try await admin.filesOfBrokers(also: JoinedSettings.needed)
    var settings = JoinedSettings(model: files[0].settings)
    let clusterID = try await admin.call { broker throws(BrokerError) in
      try await broker.clusterState(ofTopics: []).clusterID
    }
    guard !LocalFiles.exists("\(directory)/data/meta.properties") else {
      throw ClusterError(.environment, "\(directory) has the data of another node. Choose another --data-dir")
    }
    try LocalFiles.makeDirectory(directory)
    if let end = settingsFile.lastIndex(of: "/") { try LocalFiles.makeDirectory(String(settingsFile[...end])) }
    (settings.directory, settings.clusterID) = (try LocalFiles.absolute(directory), clusterID ?? "")
    (settings.roles, settings.rack, settings.firstPort) = (roles, rack, firstPort)
    (settings.overrides, settings.files) = (overrides, files)
    settings.administrator = ClientSecurity.ofThisProcess.credentials
    let controllers = report.nodes.filter { $0.controllerPort > 0 }
    settings.controllers = report.controllerAddresses
    if let old = report.nodes.first(where: { $0.isVoter && $0.controllerPort == 0 }) {
      throw ClusterError(.notPossible, "voter \(old.id) runs an older version. Upgrade all nodes first")
    }
    if report.hasFixedVoters {
      let voters = zip(controllers, settings.controllers).filter(\.0.isVoter)
      settings.fixedVoters = voters.map { "\($0.id)@\($1)" }.joined(separator: ",")
    }
    settings.host = host ?? OwnAddress.beside(files[0].address)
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
    try await checkPasswords(settings)
    // Admission to the cluster authorizes a node.
    for user in settings.superUsers.others where !user.contains("=node-") && settings.givenValue("super.users") == nil {
      Terminal.printError("Only some brokers have \(user) in super.users, so this node does not.")
    }

    settings.id = try await admin.reserveID(id)
    if let authority, certificate == nil {
      try LocalFiles.write(LocalFiles.read(authority.file) ?? "", to: settings.authorityFile)
      try authority.issuer.issue(node: settings.id, hosts: [settings.host], to: settings.certificateFile)
    }
    try LocalFiles.write(try settings.text(), to: settingsFile)
    return (settings.id, report)
  }

  /// Authenticates with each password that the operator has given. An old one would be valid again, and lock its user
  /// out.
  private func checkPasswords(_ settings: JoinedSettings) async throws {
    for given in overrides where settings.administrator != nil && settings.concernsThisClient(given.name) {
      guard let mechanism = settings.mechanism(of: given.name).flatMap({ SaslMechanism(name: $0) }) else { continue }
      let passwords = (LoginModule(given.value)?.users ?? [:]).filter { !$0.value.contains("${") }
      for (user, password) in passwords.sorted(by: { $0.key < $1.key }) {
        guard let file = settings.files.first(where: { $0.logins[given.name]?.users.contains(user) == true }) else {
          continue
        }
        let login = ClientSecurity(.ofThisProcess, mechanism: mechanism, user: user, password: password)
        do throws(BrokerError) { _ = try await BrokerConnection.connect(to: file.address, security: login) } catch {
          guard case .refused(.saslAuthenticationFailed, _) = error else { throw error }
          throw ClusterError(
            .notPossible,
            "\(file.address) does not accept the password of \(user) in \(given.name). Take the line from a current file"
          )
        }
      }
    }
  }

  /// Writes the present controllers into the settings of a node that has joined before, so that it finds them even with
  /// an empty disk. Does nothing if the cluster does not answer, because it may be waiting for this node.
  package func refreshControllers() async {
    let (admin, name) = (NodeAdmin(servers: servers, timeout: .seconds(2)), "controller.quorum.bootstrap.servers")
    guard let text = LocalFiles.read(settingsFile), let addresses = try? await admin.report().controllerAddresses,
      let state = try? await admin.call({ broker throws(BrokerError) in try await broker.clusterState(ofTopics: []) }),
      let own = try? ClusterSecurity.setting("cluster.id", in: settingsFile), own == state.clusterID,
      let listed = try? ClusterSecurity.setting(name, in: settingsFile)
    else { return }
    let new = addresses.map(\.description).filter { !listed.split(separator: ",").contains($0[...]) }
    guard !new.isEmpty else { return }
    try? LocalFiles.write(
      PropertiesFile.text(text, setting: name, to: ([listed] + new).joined(separator: ",")), to: settingsFile)
  }

  /// The CA in the client's `ssl.truststore.location`.
  private func trustedAuthority() throws(ClusterError) -> (file: String, issuer: ClusterCertificates) {
    guard let client = CommandConfig.file,
      let file = try ClusterSecurity.setting("ssl.truststore.location", in: client),
      LocalFiles.read(file)?.contains("BEGIN CERTIFICATE") == true
    else {
      throw ClusterError(
        .notPossible,
        "the cluster uses TLS. Add --command-config FILE with an administrator's credentials, and the cluster's CA in "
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
      throw ClusterError(.environment, "\(file) was not issued by the cluster's CA, \(authority)")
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

  static func isLoopback(_ host: String) -> Bool { ClusterReport.machine(ofHost: host).hasPrefix("127.") }

  /// The host for clients that reach another broker at this address. If that leads to this machine, it is the same host:
  /// clients elsewhere could not use a loopback address.
  static func beside(_ broker: ServerAddress) -> String {
    guard let own = toward(broker) else { return name }
    return isLoopback(own) && !isLoopback(broker.host) ? broker.host : own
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
