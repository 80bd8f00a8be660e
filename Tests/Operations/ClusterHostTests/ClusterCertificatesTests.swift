import Foundation
import TLS
import Testing

@testable import ClusterHost

@Suite struct ClusterCertificatesTests {
  private let directory: TemporaryDirectory
  private let certificates: ClusterCertificates

  init() throws {
    directory = try TemporaryDirectory()
    certificates = ClusterCertificates(in: directory.path)
  }

  /// Provides the certificate of node 1, like a start of the cluster. Returns the messages.
  private func start() throws -> [String] {
    var messages: [String] = []
    try certificates.provide(node: 1, hosts: ["127.0.0.1"], in: certificates.file(of: 1)) { messages.append($0) }
    return messages
  }

  /// Gives node 1 a certificate of the cluster's authority.
  private func replace(days: ClosedRange<Int>) throws {
    let authority = CertificateAuthority(
      Identity(certificate: try directory.text("authority.pem"), privateKey: try directory.text("authority.key")))
    let old = try authority.issue(subject: [("CN", "node-1")], hosts: ["127.0.0.1"], days: days)
    try LocalFiles.write(old.certificate + old.privateKey, to: certificates.file(of: 1))
  }

  @Test func aCertificateIsRenewedInItsLastThird() throws {
    #expect(try start() == [])
    try replace(days: -50...50)
    let young = try directory.text("node-1.pem")
    #expect(try start() == [])
    #expect(try directory.text("node-1.pem") == young)
    try replace(days: -75...25)
    #expect(try start().first?.hasPrefix("renewed the certificate of node 1") == true)
    #expect(try CertificateLifetime(of: directory.text("node-1.pem")).daysLeft > 800)
    #expect(try start() == [])
  }

  /// A certificate that is still valid does not keep the cluster from starting.
  @Test func withoutTheAuthoritysKeyTheOldCertificateStays() throws {
    _ = try start()
    try replace(days: -75...25)
    let old = try directory.text("node-1.pem")
    try FileManager.default.removeItem(atPath: certificates.authorityKeyFile)
    #expect(try start().first?.hasPrefix("cannot renew the certificate of node 1") == true)
    #expect(try directory.text("node-1.pem") == old)
  }

  @Test func theEndOfTheAuthorityIsAnnounced() throws {
    #expect(certificates.warning == nil)
    _ = try start()
    #expect(certificates.warning == nil)
    try LocalFiles.write(
      CertificateAuthority(named: "old", days: 100).identity.certificate, to: certificates.authorityFile)
    #expect(certificates.warning?.contains("expires in ") == true)
  }
}
