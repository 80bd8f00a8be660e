import CPostgres
import Database
import Primitives
import Secrets

/// A database on one or several servers: `postgresql://user:password@db1,db2:5433/name?sslmode=require`.
///
/// Neither its description nor its errors have the password.
public struct PostgresAddress: Sendable, CustomStringConvertible {
  public struct Server: Sendable, CustomStringConvertible {
    /// libpq's options for this server alone, without the password.
    fileprivate let fixed: [String: String]
    /// All servers of an address share it.
    fileprivate let password: RenewedSecret<String?>

    /// libpq's options for the next connection.
    var options: [String: String] {
      var options = fixed
      options["password"] = password.value
      return options
    }

    public var description: String {
      let host = fixed["host"] ?? fixed["hostaddr"] ?? "localhost"
      return "\(host.contains(":") ? "[\(host)]" : host):\(fixed["port"] ?? "5432")"
    }
  }

  public let servers: [Server]
  /// False for a single server, and if `target_session_attrs` excludes standbys.
  package let allowsReplicaReads: Bool

  private static let form = "postgresql://USER:PASSWORD@HOST:PORT,HOST:PORT/NAME"
  /// A dead host is noticed within 3 s, also during a long query.
  private static let defaults = [
    "connect_timeout": "2", "keepalives_idle": "1", "keepalives_interval": "1", "keepalives_count": "2",
    "tcp_user_timeout": "3000",
  ]

  public init(_ text: String) throws(DatabaseError) {
    guard let scheme = ["postgresql://", "postgres://"].first(where: text.hasPrefix) else {
      throw .refused("the address must have the form \(Self.form)")
    }
    // libpq would take a part of such a password for the host or the database, which messages name. And its own
    // message about a wrong address quotes the address.
    let afterLogin = text.dropFirst(scheme.count).drop { $0 != "@" && $0 != "/" }.dropFirst()
    let endsInOption = text.contains("@") && text.prefix { $0 != "@" }.contains("password=")
    guard !afterLogin.contains("@"), !endsInOption, let given = Self.options(consuming: PQconninfoParse(text, nil))
    else {
      throw .refused(
        "the address cannot be read. It has the form \(Self.form), and only options of libpq may follow. "
          + "In a name or password, write @ as %40, / as %2F, % as %25 and a space as %20")
    }
    let lists = ["host", "hostaddr", "port"].map { name in
      (name: name, values: given[name]?.split(separator: ",", omittingEmptySubsequences: false) ?? [])
    }
    guard lists[2].values.allSatisfy({ $0.isEmpty || UInt16($0) != nil }) else {
      throw .refused("a port in the address is not a number below 65536. The address has the form \(Self.form)")
    }
    let count = max(1, lists[0].values.count, lists[1].values.count)
    allowsReplicaReads = count > 1 && Self.acceptsStandbys(given)
    let password = RenewedSecret(given["password"])
    servers = (0..<count).map { number in
      var options = Self.defaults.merging(given) { $1 }
      for (name, values) in lists {
        let value = values.indices.contains(number) ? values[number] : values.last
        options[name] = value.flatMap { $0.isEmpty ? nil : String($0) }
      }
      // The pool chooses among the servers. A single name may have several addresses, among which libpq chooses.
      if count > 1 { options["target_session_attrs"] = "any" }
      options["client_encoding"] = "UTF8"
      options["password"] = nil
      return Server(fixed: options, password: password)
    }
  }

  /// The address in the first line of a file. New connections take the password that the file has then.
  /// - Parameter say: gets messages for the operator, on any thread.
  package init(file: String, say: @escaping @Sendable (String) -> Void) throws(DatabaseError) {
    guard SmallFile.canBeReadAgain(file), let bytes = SmallFile.bytes(of: file) else {
      // An address in place of the path has a password.
      throw .refused("\(file.contains("://") ? "the path" : file) is no file that can be read. Write file:PATH")
    }
    try self.init(firstLineOf: bytes)
    let fixed = servers.map(\.fixed)
    let hasPassword = servers[0].password.value?.isEmpty == false
    servers[0].password.follow(named: "the database's password", inUse: bytes, say: say) {
      guard let bytes = SmallFile.bytes(of: file) else { throw SecretError("\(file) cannot be read") }
      return bytes
    } open: { bytes in
      let new = try PostgresAddress(firstLineOf: bytes).servers
      guard new.map(\.fixed) == fixed else {
        throw SecretError("more than the password has changed in \(file), which needs a restart")
      }
      let password = new[0].password.value
      if hasPassword, password?.isEmpty != false { throw SecretError("the address in \(file) has no password") }
      return password
    }
  }

  private init(firstLineOf bytes: [UInt8]) throws(DatabaseError) {
    let text: String
    do { text = try String(savedText: bytes) } catch {
      throw .refused("the file with the database's address: \(error)")
    }
    try self.init(String(text.prefix { !$0.isNewline }))
  }

  /// The option can also come from the environment or a service file, which libpq reads only for a connection. The
  /// invalid `sslmode` ends this one before it uses the network.
  private static func acceptsStandbys(_ given: [String: String]) -> Bool {
    let attempt = PostgresConnection.withOptions(given.merging(["sslmode": "invalid"]) { $1 }) {
      PQconnectStartParams($0, $1, 0)
    }
    defer { PQfinish(attempt) }
    let wanted = options(consuming: PQconninfo(attempt))?["target_session_attrs"] ?? "any"
    return ["any", "read-only", "standby", "prefer-standby"].contains(wanted)
  }

  private static func options(consuming parsed: UnsafeMutablePointer<PQconninfoOption>?) -> [String: String]? {
    guard let parsed else { return nil }
    defer { PQconninfoFree(parsed) }
    var options: [String: String] = [:]
    var option = parsed
    while let name = option.pointee.keyword {
      if let value = option.pointee.val { options[String(cString: name)] = String(cString: value) }
      option += 1
    }
    return options
  }

  public var description: String {
    servers.map(\.description).joined(separator: ",") + (servers.first?.fixed["dbname"].map { "/" + $0 } ?? "")
  }
}
