import EventLoop
import Machine
import Primitives
import TLS
import Testing

/// Both ends of a connection on one loop, each with its own settings.
private final class Meeting {
  final class End: ConnectionOwner {
    var frames: [[UInt8]] = []
    var refusal: String?
    var ending: String?
    func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) { frames.append(Array(frame)) }
    func ended(_ reason: String) { ending = reason }
    func handshakeFailed(_ reason: String) { refusal = reason }
  }

  let client = End()
  let server = End()
  private(set) var clientSubject: String?

  /// Connects and sends a frame. Returns when the server has received it, or when both ends have failed.
  init(server serverSettings: TLSSettings?, client clientSettings: TLSSettings?, host: String = "127.0.0.1") throws {
    let loop = try EventLoop()
    let serverSecurity = try serverSettings.map { try loop.security($0, isServer: true) }
    let clientSecurity = try clientSettings.map { try loop.security($0, isServer: false) }
    var accepted: (any Connection)?
    let listener = try loop.bind("127.0.0.1", 0) { [server] connection in
      accepted = connection
      connection.start(server, ConnectionLimits(), serverSecurity)
    }
    try listener.listen()
    var connected: (any Connection)?
    loop.connect(host, listener.port) { [client] outcome in
      connected = try? outcome.get()
      connected?.start(client, ConnectionLimits(), clientSecurity)
      connected?.send([0, 0, 0, 2, 7, 7])
    }
    let deadline = loop.now + .seconds(60)
    let timer = loop.timer { [server, client] in
      func isOver(_ end: End) -> Bool { end.refusal != nil || end.ending != nil }
      if !server.frames.isEmpty || (isOver(server) && isOver(client)) || loop.now > deadline { loop.stop() }
    }
    timer.start(after: .zero, every: .milliseconds(1))
    loop.run()
    clientSubject = accepted?.peerSubject
    timer.close()
    listener.close()
    connected?.close()
    accepted?.close()
  }
}

extension TLSSettings {
  fileprivate init(trusting authority: CertificateAuthority, showing identity: Identity? = nil) {
    self.init()
    trustedCertificates = authority.identity.certificate
    certificateChain = identity?.certificate ?? ""
    privateKey = identity?.privateKey ?? ""
  }
}

@Suite struct Handshakes {
  private let authority: CertificateAuthority
  private let server: TLSSettings

  init() throws {
    authority = try CertificateAuthority(named: "authority")
    let identity = try authority.issue(subject: [("CN", "server")], hosts: ["127.0.0.1", "localhost"])
    server = TLSSettings(trusting: authority, showing: identity)
  }

  @Test func whoTrustsTheAuthorityComesThrough() throws {
    let meeting = try Meeting(server: server, client: TLSSettings(trusting: authority))
    #expect(meeting.server.frames == [[7, 7]])
    #expect(meeting.clientSubject == nil)
  }

  @Test(arguments: TLSSettings.Version.allCases) func eachVersionServes(_ version: TLSSettings.Version) throws {
    var client = TLSSettings(trusting: authority)
    client.versions = version...version
    #expect(try Meeting(server: server, client: client).server.frames.count == 1)
  }

  /// The subject has the form of Java's `X500Principal`, with the most specific field first.
  @Test func aClientsCertificateTellsItsName() throws {
    var server = server
    server.clientAuthentication = .required
    let ada = try authority.issue(subject: [("C", "GB"), ("O", "Engines, Ltd"), ("CN", "Adä")], hosts: [])
    let meeting = try Meeting(server: server, client: TLSSettings(trusting: authority, showing: ada))
    #expect(meeting.server.frames.count == 1)
    #expect(meeting.clientSubject == "CN=Adä,O=Engines\\, Ltd,C=GB")
  }

  @Test func whoShowsNoCertificateIsRefusedWhereOneIsRequired() throws {
    var server = server
    server.clientAuthentication = .required
    let meeting = try Meeting(server: server, client: TLSSettings(trusting: authority))
    #expect(meeting.server.frames.isEmpty)
    #expect(meeting.server.refusal?.contains("sent no certificate") == true)
  }

  @Test func foreignExpiredAndMisnamedCertificatesAreRefused() throws {
    let foreign = try CertificateAuthority(named: "foreign")
    let expired = try authority.issue(subject: [("CN", "old")], hosts: ["127.0.0.1"], days: -10...(-1))
    let elsewhere = try authority.issue(subject: [("CN", "elsewhere")], hosts: ["elsewhere.example"])
    func refusal(_ server: TLSSettings, _ client: TLSSettings) throws -> (server: String, client: String) {
      let meeting = try Meeting(server: server, client: client)
      #expect(meeting.server.frames.isEmpty)
      return (meeting.server.refusal ?? "", meeting.client.refusal ?? "")
    }
    let client = TLSSettings(trusting: authority)
    #expect(try refusal(server, TLSSettings(trusting: foreign)).client.contains("not accepted"))
    #expect(try refusal(server, TLSSettings(trusting: foreign)).server.contains("does not trust the CA"))
    #expect(try refusal(TLSSettings(trusting: authority, showing: expired), client).client.contains("expired"))
    #expect(try refusal(TLSSettings(trusting: authority, showing: elsewhere), client).client.contains("mismatch"))
    var strict = server
    strict.clientAuthentication = .required
    let stranger = try foreign.issue(subject: [("CN", "stranger")], hosts: [])
    let late = try authority.issue(subject: [("CN", "late")], hosts: [], days: -10...(-1))
    #expect(try refusal(strict, TLSSettings(trusting: authority, showing: stranger)).server.contains("CN=stranger"))
    #expect(try refusal(strict, TLSSettings(trusting: authority, showing: late)).server.contains("expired"))
  }

  /// The system connects to 127.1, a short form of 127.0.0.1. But no certificate has this name, so the client must
  /// refuse it.
  @Test func whatOnlyLooksLikeAnAddressIsChecked() throws {
    let meeting = try Meeting(server: server, client: TLSSettings(trusting: authority), host: "127.1")
    #expect(meeting.server.frames.isEmpty)
    #expect(meeting.client.refusal?.contains("mismatch") == true)
  }

  /// If only one side uses TLS, the other side's error says so.
  @Test func whoSpeaksNoTLSIsToldSo() throws {
    let plainClient = try Meeting(server: server, client: nil)
    #expect(plainClient.server.refusal?.contains("does not speak TLS") == true)
    let plainServer = try Meeting(server: nil, client: TLSSettings(trusting: authority))
    #expect(plainServer.server.ending?.contains("the peer speaks TLS, and this listener does not") == true)
  }
}

@Suite struct Certificates {
  /// Kafka's settings may contain a certificate as one long line.
  @Test func aCertificateInOneLineIsRead() throws {
    let authority = try CertificateAuthority(named: "authority")
    let identity = try authority.issue(subject: [("CN", "server")], hosts: [])
    func oneLine(_ text: String) -> String { text.split(separator: "\n").joined(separator: " ") }
    let short = Identity(certificate: oneLine(identity.certificate), privateKey: oneLine(identity.privateKey))
    _ = try TLSContext(TLSSettings(trusting: authority, showing: short), isServer: true)
  }

  @Test func aCertificateSaysHowLongItIsValid() throws {
    let authority = try CertificateAuthority(named: "authority")
    func lifetime(_ days: ClosedRange<Int>) throws -> CertificateLifetime {
      try CertificateLifetime(of: authority.issue(subject: [("CN", "server")], hosts: [], days: days).certificate)
    }
    let present = try lifetime(-10...20)
    // The validity begins an hour earlier, because clocks differ.
    let whole: Int64 = 30 * 86_400 + 3600
    // The authority reads the clock once for each end.
    #expect((whole..<whole + 60).contains(present.whole))
    #expect((19 * 86_400...20 * 86_400).contains(present.left))
    #expect(try lifetime(-10...(-1)).left < 0)
    #expect(throws: TLSError.self) { try CertificateLifetime(of: "nothing") }
  }

  @Test func whatCannotBeUsedIsNamed() throws {
    let authority = try CertificateAuthority(named: "authority")
    let (one, other) = try (
      authority.issue(subject: [("CN", "one")], hosts: []), authority.issue(subject: [("CN", "two")], hosts: [])
    )
    func problem(_ certificate: String, _ key: String) -> String {
      let identity = Identity(certificate: certificate, privateKey: key)
      do throws(TLSError) {
        _ = try TLSContext(TLSSettings(trusting: authority, showing: identity), isServer: true)
        return ""
      } catch { return error.description }
    }
    #expect(problem(one.certificate, one.privateKey) == "")
    #expect(problem(one.certificate, other.privateKey).contains("does not belong to the certificate"))
    #expect(problem("", one.privateKey).contains("no certificate"))
    #expect(problem(one.certificate, "").contains("no private key"))
    #expect(problem(String(one.certificate.dropLast(200)) + "x", one.privateKey) != "")
  }
}
