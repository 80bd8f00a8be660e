import Primitives
import Signatures
import Testing

@testable import Security

/// Users with their credentials.
struct Accounts: SaslCredentials {
  var scram: [String: ScramCredential] = [:]
  var passwords: [String: String] = [:]
  var decoyKey: [UInt8] = [1, 2, 3]

  func scramCredential(_ mechanism: ScramMechanism, of user: String) -> ScramCredential? { scram[user] }
  func isPassword(_ password: String, of user: String) -> Bool { passwords[user] == password }
}

@Suite struct ScramTests {
  /// The messages of a recorded exchange.
  struct Exchange: Sendable {
    var mechanism = ScramMechanism.sha256
    var user: String
    var password: String
    var clientNonce: String
    var serverNonce: String
    var salt: String
    var proof: String
    var signature: String
  }

  /// The example in RFC 7677, and exchanges of Apache Kafka's client and librdkafka with Apache Kafka.
  static let exchanges = [
    Exchange(
      user: "user", password: "pencil", clientNonce: "rOprNGfwEbeRWgbNEkqO",
      serverNonce: "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0", salt: "W22ZaJ0SNY7soEsUEjb6gQ==",
      proof: "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", signature: "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="),
    Exchange(
      user: "alice", password: "secret", clientNonce: "1m5kh5dc1l2c72fl86c2sspl1k",
      serverNonce: "say043ms8oydlp8r4rkt3lg3i", salt: "cjQzNDlkMGRzM3drdThldnAybTV4Y3k0cw==",
      proof: "oobc9FvUTYuhpZHNwdeyF7xyE+/vztS59SIQf200TeM=", signature: "hvthA5foPCQrO6No5Htan9YsVm5xE+kiQJDy50Zs8r0="),
    Exchange(
      user: "alice", password: "secret", clientNonce: ";`ClqP:\\~;8}d^5keMkrYQ?s=<TgmiJn",
      serverNonce: "s4qn5xi4nr1d63v2z2dwm6894", salt: "cjQzNDlkMGRzM3drdThldnAybTV4Y3k0cw==",
      proof: "USpDryvb8NvChVyBsT1sTvaUn6JzLoxt4cmEWI4m+Ps=", signature: "VtdfSnPvzOwS+GyHHeFrcJ/zdOV4i6pYQoTV55OsL04="),
  ]

  @Test(arguments: exchanges) func bothSidesSayWhatOthersSay(_ exchange: Exchange) throws {
    let salt = try #require(Base64.bytes(exchange.salt))
    let credential = ScramCredential(exchange.mechanism, password: exchange.password, salt: salt, iterations: 4096)
    let accounts = Accounts(scram: [exchange.user: credential])
    var client = ScramClient(
      exchange.mechanism, user: exchange.user, password: exchange.password, nonce: exchange.clientNonce)
    var server = ScramServer(exchange.mechanism, nonce: exchange.serverNonce)

    let first = try #require(try client.next(after: []))
    #expect(String(decoding: first, as: UTF8.self) == "n,,n=\(exchange.user),r=\(exchange.clientNonce)")
    let nonce = exchange.clientNonce + exchange.serverNonce
    let challenge = Array("r=\(nonce),s=\(exchange.salt),i=4096".utf8)
    #expect(try server.evaluate(first, accounts) == .challenge(challenge))
    let proof = try #require(try client.next(after: challenge))
    #expect(String(decoding: proof, as: UTF8.self) == "c=biws,r=\(nonce),p=\(exchange.proof)")
    let end = Array("v=\(exchange.signature)".utf8)
    #expect(try server.evaluate(proof, accounts) == .authenticated(Principal(user: exchange.user), end))
    #expect(try client.next(after: end) == nil)
  }

  private func meet(
    _ mechanism: ScramMechanism, user: String, password: String, _ accounts: Accounts
  ) throws -> Principal {
    var random = RandomSource(seed: 1)
    var client = SaslClient(.scram(mechanism), user: user, password: password, using: &random)
    var server = SaslServer(.scram(mechanism), using: &random)
    var answer: [UInt8] = []
    while let token = try client.next(after: answer) {
      switch try server.evaluate(token, accounts) {
      case .challenge(let bytes): answer = bytes
      case .authenticated(let principal, let bytes):
        #expect(try client.next(after: bytes) == nil)
        return principal
      }
    }
    return .anonymous
  }

  @Test(arguments: ScramMechanism.allCases) func onlyTheRightPasswordOpens(_ mechanism: ScramMechanism) throws {
    let name = "a=d,ä"
    let credential = ScramCredential(mechanism, password: "lovelace", salt: [9, 8, 7], iterations: 4096)
    let accounts = Accounts(scram: [name: credential])
    #expect(try meet(mechanism, user: name, password: "lovelace", accounts) == Principal(user: name))
    #expect(throws: SaslError.wrongCredentials) {
      try meet(mechanism, user: name, password: "Lovelace", accounts)
    }
    #expect(throws: SaslError.wrongCredentials) {
      try meet(mechanism, user: "nobody", password: "lovelace", accounts)
    }
  }

  /// A client rejects a server that does not know the user's credential.
  @Test func theServerHasToProveItselfToo() throws {
    var client = ScramClient(.sha256, user: "user", password: "pencil", nonce: "abc")
    _ = try client.next(after: [])
    _ = try client.next(after: Array("r=abcdef,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096".utf8))
    #expect(throws: SaslError.wrongServer) {
      try client.next(after: Array("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=".utf8))
    }
  }

  /// librdkafka before 2.6.1 sends its own nonce twice. Debian 12 has such a version.
  @Test func olderLibrdkafkasLogIn() throws {
    let credential = ScramCredential(.sha256, password: "secret", salt: [1, 2, 3], iterations: 4096)
    func answer(_ nonce: String) throws -> SaslStep {
      var server = ScramServer(.sha256, nonce: "ours")
      let accounts = Accounts(scram: ["ada": credential])
      let first = "n=ada,r=theirs"
      let step = try server.evaluate(Array("n,,\(first)".utf8), accounts)
      guard case .challenge(let challenge) = step else { return step }
      let final = "c=biws,r=\(nonce)"
      let hash = ScramMechanism.sha256.hash
      let salted = hash.key(password: Array("secret".utf8), salt: [1, 2, 3], iterations: 4096)
      let clientKey = hash.hmac(Array("Client Key".utf8), key: salted)
      let message = Array("\(first),\(String(decoding: challenge, as: UTF8.self)),\(final)".utf8)
      let proof = exclusiveOr(clientKey, hash.hmac(message, key: hash.hash(clientKey)))
      return try server.evaluate(Array("\(final),p=\(Base64.text(proof))".utf8), accounts)
    }
    for nonce in ["theirsours", "theirstheirsours"] {
      guard case .authenticated = try answer(nonce) else {
        Issue.record("\(nonce) is refused")
        continue
      }
    }
    for nonce in ["theirs", "ours", "otherstheirsours", "theirstheirs"] {
      #expect(throws: SaslError.self, "\(nonce)") { try answer(nonce) }
    }
  }

  /// An unknown user gets a salt that is always the same, like a known one. So strangers cannot find out who has an
  /// account.
  @Test func strangersDoNotLearnWhoHasAnAccount() throws {
    var random = RandomSource(seed: 1)
    let ada = ScramCredential(
      .sha256, password: "lovelace", salt: ScramMechanism.salt(using: &random),
      iterations: ScramMechanism.usualIterations)
    let accounts = Accounts(scram: ["ada": ada])
    func challenge(_ user: String) throws -> String {
      var server = ScramServer(.sha256, nonce: "n")
      guard case .challenge(let bytes) = try server.evaluate(Array("n,,n=\(user),r=x".utf8), accounts) else {
        return ""
      }
      return String(decoding: bytes, as: UTF8.self)
    }
    #expect(try challenge("eve").hasPrefix("r=xn,s="))
    #expect(try challenge("eve") == challenge("eve"))
    #expect(try challenge("eve") != challenge("eva"))
    #expect(try challenge("ada").count == challenge("eve").count)
    for user in ["ada", "eve"] { #expect(try challenge(user).hasSuffix(",i=8192")) }
  }

  @Test(arguments: [
    "", "n", "n,,", "n,,n=,r=x", "n,,n=ada", "n,,r=x,n=ada", "p=tls-unique,,n=ada,r=x", "n,,n=a=da,r=x",
    "n,,n=ada,r=a b",
    "n,,m=ext,n=ada,r=x", "n,x,n=ada,r=x", "\u{0}\u{0}\u{0}",
  ])
  func malformedFirstMessagesAreRefused(_ text: String) {
    var server = ScramServer(.sha256, nonce: "n")
    #expect(throws: SaslError.self) { try server.evaluate(Array(text.utf8), Accounts()) }
    // A failed exchange cannot be continued.
    #expect(throws: SaslError.self) { try server.evaluate(Array("n,,n=ada,r=x".utf8), Accounts()) }
  }

  @Test(arguments: ["", "c=biws", "c=biws,r=xn", "c=biws,r=other,p=AAAA", "c=eSws,r=xn,p=AAAA", "c=biws,r=xn,p=!"])
  func malformedProofsAreRefused(_ text: String) throws {
    var server = ScramServer(.sha256, nonce: "n")
    _ = try server.evaluate(Array("n,,n=ada,r=x".utf8), Accounts())
    #expect(throws: SaslError.self) { try server.evaluate(Array(text.utf8), Accounts()) }
  }

  /// A server can neither keep a client busy for minutes, nor request too few iterations.
  @Test(arguments: ["1", "4095", "2000000000", "-1", "x"]) func clientsBoundTheirWork(_ iterations: String) throws {
    var client = ScramClient(.sha256, user: "user", password: "pencil", nonce: "abc")
    _ = try client.next(after: [])
    #expect(throws: SaslError.self) {
      try client.next(after: Array("r=abcdef,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=\(iterations)".utf8))
    }
  }
}

@Suite struct PlainTests {
  private func evaluate(_ token: String) throws -> SaslStep {
    var random = RandomSource(seed: 1)
    var server = SaslServer(.plain, using: &random)
    return try server.evaluate(Array(token.utf8), Accounts(passwords: ["bob": "bob-secret"]))
  }

  @Test func theClientSendsWhatTheServerWants() throws {
    var random = RandomSource(seed: 1)
    var client = SaslClient(.plain, user: "bob", password: "bob-secret", using: &random)
    let token = try #require(try client.next())
    #expect(try evaluate(String(decoding: token, as: UTF8.self)) == .authenticated(Principal(user: "bob"), []))
    #expect(try client.next() == nil)
  }

  @Test func onlyTheUserWithThePasswordComesIn() throws {
    #expect(try evaluate("bob\0bob\0bob-secret") == .authenticated(Principal(user: "bob"), []))
    #expect(throws: SaslError.otherAuthorizationID) { try evaluate("ada\0bob\0bob-secret") }
    #expect(throws: SaslError.wrongCredentials) { try evaluate("\0bob\0bob") }
    #expect(throws: SaslError.wrongCredentials) { try evaluate("\0ada\0bob-secret") }
    for token in ["", "\0", "\0\0", "\0bob\0", "\0\0bob-secret", "\0bob\0bob-secret\0"] {
      #expect(throws: SaslError.self) { try evaluate(token) }
    }
  }

  /// The error messages are those of Apache Kafka, as recorded.
  @Test func clientsAreToldWhatKafkaTellsThem() {
    #expect(
      SaslError.wrongCredentials.clientMessage(.plain) == "Authentication failed: Invalid username or password")
    #expect(
      SaslError.wrongCredentials.clientMessage(.scram(.sha256))
        == "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256")
  }
}
