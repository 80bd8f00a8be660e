import EventLoop
import Machine
import Primitives
import TLS
import Testing

private func settings(validOn days: ClosedRange<Int>, authorityDays: Int = 3650) throws -> TLSSettings {
  let authority = try CertificateAuthority(named: "authority", days: authorityDays)
  let identity = try authority.issue(subject: [("CN", "server")], hosts: [], days: days)
  var settings = TLSSettings()
  settings.trustedCertificates = authority.identity.certificate
  settings.certificateChain = identity.certificate
  settings.privateKey = identity.privateKey
  return settings
}

private func daysLeft(_ security: any TransportSecurity) throws -> Int {
  let left = try #require(security.expiresAt) - EventLoop.wallClockMilliseconds
  return Int((Double(left) / 86_400_000).rounded())
}

@Test func aCertificateEndsWithItsAuthority() throws {
  let loop = try EventLoop()
  #expect(try daysLeft(loop.security(settings(validOn: 0...90), isServer: true)) == 90)
  #expect(try daysLeft(loop.security(settings(validOn: 0...90, authorityDays: 5), isServer: true)) == 5)
}

@Test(arguments: [((-9)...(-1), 3650, "expired"), (1...9, 3650, "is not valid before"), (0...9, 0, "expired")])
func onlyAValidCertificateReplacesAValidOne(days: ClosedRange<Int>, authorityDays: Int, reason: String) throws {
  let security = try EventLoop().security(settings(validOn: 0...90), isServer: true)
  let invalid = try settings(validOn: days, authorityDays: authorityDays)
  let error = try #require(throws: NetworkError.self) { try security.replace(with: invalid) }
  #expect("\(error)".contains(reason))
  #expect(try daysLeft(security) == 90)
  try security.replace(with: settings(validOn: 0...20))
  #expect(try daysLeft(security) == 20)
}
