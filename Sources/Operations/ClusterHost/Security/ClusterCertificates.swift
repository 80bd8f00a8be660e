import TLS

/// Certificates of a cluster's nodes, and the authority that issues them, as files in PEM.
///
/// The authority is created with the first certificate. Later certificates come from the same one.
public struct ClusterCertificates: Sendable {
  private let directory: String

  public init(in directory: String) { self.directory = directory }

  /// The authority's certificate, which nodes and clients must trust.
  public var authorityFile: String { "\(directory)/authority.pem" }
  /// The authority's private key. Only new certificates need it.
  public var authorityKeyFile: String { "\(directory)/authority.key" }
  public func file(of node: Int32) -> String { "\(directory)/node-\(node).pem" }

  /// Writes a certificate for a node with its private key. Its principal is `User:CN=node-1`.
  ///
  /// - Parameter hosts: the names and addresses by which others reach the node.
  public func issue(node: Int32, hosts: [String], to file: String) throws(ClusterError) {
    let authority = try authority()
    let identity = try Self.made { () throws(TLSError) in
      try authority.issue(subject: [("CN", "node-\(node)")], hosts: hosts)
    }
    try LocalFiles.write(identity.certificate + identity.privateKey, to: file)
  }

  /// Issues a certificate if the file does not exist, or if less than a third of its certificate's time is left.
  ///
  /// - Parameter say: gets a message when a certificate was renewed, or could not be. Then the old one stays.
  func provide(node: Int32, hosts: [String], in file: String, say: (String) -> Void) throws(ClusterError) {
    guard LocalFiles.exists(file) else { return try issue(node: node, hosts: hosts, to: file) }
    guard let lifetime = Self.lifetime(file), lifetime.left < lifetime.whole / 3 else { return }
    do throws(ClusterError) {
      try issue(node: node, hosts: hosts, to: file)
      say("renewed the certificate of node \(node), which had \(max(0, lifetime.daysLeft)) days left")
    } catch {
      say("cannot renew the certificate of node \(node), which has \(max(0, lifetime.daysLeft)) days left: \(error)")
    }
  }

  /// Says that the authority expires soon, and what to do. Nil if there is time, or no authority.
  public var warning: String? {
    guard let lifetime = Self.lifetime(authorityFile), lifetime.daysLeft < Self.daysOfWarning else { return nil }
    let end = lifetime.left > 0 ? "expires in \(lifetime.daysLeft) days" : "has expired"
    return "the certificate authority \(authorityFile) \(end); docs/guides/security.md says how to replace it"
  }

  private static let daysOfWarning = 180

  /// Nil if the file has no readable certificate. Then the broker reports the problem.
  private static func lifetime(_ file: String) -> CertificateLifetime? {
    guard let text = LocalFiles.read(file) else { return nil }
    return try? CertificateLifetime(of: text)
  }

  private func authority() throws(ClusterError) -> CertificateAuthority {
    if let certificate = LocalFiles.read(authorityFile) {
      // A new authority would replace the one that all other nodes and clients trust.
      guard let key = LocalFiles.read(authorityKeyFile) else {
        throw ClusterError(
          .environment, "\(authorityKeyFile) cannot be read. New certificates need the private key of \(authorityFile)")
      }
      return CertificateAuthority(Identity(certificate: certificate, privateKey: key))
    }
    try LocalFiles.makeDirectory(directory)
    let authority = try Self.made { () throws(TLSError) in try CertificateAuthority(named: "StreamSocial cluster") }
    try LocalFiles.write(authority.identity.privateKey, to: authorityKeyFile)
    try LocalFiles.write(authority.identity.certificate, to: authorityFile)
    return authority
  }

  private static func made<Value>(_ make: () throws(TLSError) -> Value) throws(ClusterError) -> Value {
    do throws(TLSError) { return try make() } catch {
      throw ClusterError(.system, "cannot create certificates: \(error)")
    }
  }
}
