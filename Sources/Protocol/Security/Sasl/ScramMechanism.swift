import Signatures

/// SCRAM with SHA-256 or SHA-512 (RFC 5802, RFC 7677), with Kafka's rules (KIP-84).
public enum ScramMechanism: Int8, Sendable, CaseIterable {
  // Raw values as in AlterUserScramCredentials and in the metadata log.
  case sha256 = 1
  case sha512 = 2

  public var name: String { self == .sha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512" }
  public var hash: HashFunction { self == .sha256 ? .sha256 : .sha512 }

  /// The allowed numbers of iterations for a stored credential.
  public static let iterations = 4096...16384
  /// The number of iterations of new credentials. Users who do not exist seem to have the same number, so that nobody
  /// can tell them apart.
  public static let usualIterations = 8192
  static let saltBytes = 20

  /// A new salt. `random` must be unpredictable.
  public static func salt(using random: inout some RandomNumberGenerator) -> [UInt8] {
    (0..<saltBytes).map { _ in UInt8.random(in: .min ... .max, using: &random) }
  }

  public init?(name: String) {
    guard let mechanism = Self.allCases.first(where: { $0.name == name }) else { return nil }
    self = mechanism
  }
}

/// What a server stores instead of a password. With it the server can check a login, but nobody can log in with it.
public struct ScramCredential: Equatable, Sendable {
  public var salt: [UInt8]
  public var iterations: Int
  public var storedKey: [UInt8]
  public var serverKey: [UInt8]

  public init(salt: [UInt8], iterations: Int, storedKey: [UInt8], serverKey: [UInt8]) {
    self.salt = salt
    self.iterations = iterations
    self.storedKey = storedKey
    self.serverKey = serverKey
  }

  /// Creates a credential from the fields of AlterUserScramCredentials. Clients compute the salted password themselves.
  public init(_ mechanism: ScramMechanism, saltedPassword: [UInt8], salt: [UInt8], iterations: Int) {
    let hash = mechanism.hash
    self.init(
      salt: salt, iterations: iterations,
      storedKey: hash.hash(hash.hmac(Array("Client Key".utf8), key: saltedPassword)),
      serverKey: hash.hmac(Array("Server Key".utf8), key: saltedPassword))
  }

  public init(_ mechanism: ScramMechanism, password: String, salt: [UInt8], iterations: Int) {
    let salted = mechanism.hash.key(password: Array(password.utf8), salt: salt, iterations: iterations)
    self.init(mechanism, saltedPassword: salted, salt: salt, iterations: iterations)
  }
}
