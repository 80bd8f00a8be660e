import CPostgres
import Database
import Libc

/// A connection to one server. Its calls block, and only one thread may use it at a time.
public final class PostgresConnection {
  /// How long the server may be silent before the connection is given up.
  public var timeoutMilliseconds = 60_000
  /// Asked ten times a second while a call waits. If it returns true, the connection is given up.
  var isAbandoned: () -> Bool = { false }
  /// Every further call fails.
  public private(set) var isLost = false
  /// For the platform's failover check: whether the server has passed it for good, or else when it last did.
  package var isVerifiedPrimary = false
  package var checkedAt: ContinuousClock.Instant?
  /// The schema, quoted for SQL, in which `run` and `commit` find tables. It is set in each transaction, so that no
  /// state of a session decides where rows go.
  package var schema: String?

  private let handle: OpaquePointer
  private let server: String
  /// The names of the prepared statements.
  private var names: [String: String] = [:]
  /// In another connection's session, our statements then fail instead of running that connection's.
  private let namePrefix = "s\(String(UInt64.random(in: 0 ... .max), radix: 36))_"

  private static let oldestVersion: Int32 = 15
  private static let stepMilliseconds = 100

  /// `name` is shown in the server's list of sessions.
  public init(_ server: PostgresAddress.Server, name: String) throws(DatabaseError) {
    self.server = server.description
    let options = server.options.merging(["application_name": name]) { $1 }
    guard let opened = Self.withOptions(options, { PQconnectdbParams($0, $1, 0) }) else { throw .away("out of memory") }
    if let obstacle = Self.obstacle(opened, server) {
      PQfinish(opened)
      throw obstacle
    }
    handle = opened
    PQsetNoticeProcessor(opened, { _, _ in }, nil)
    PQsetnonblocking(opened, 1)
  }

  deinit { PQfinish(handle) }

  /// Gives `connect` the names and the values in libpq's form.
  static func withOptions(
    _ options: [String: String], _ connect: ([UnsafePointer<CChar>?], [UnsafePointer<CChar>?]) -> OpaquePointer?
  ) -> OpaquePointer? {
    let texts = options.map { (strdup($0.key), strdup($0.value)) }
    defer { for text in texts.flatMap({ [$0.0, $0.1] }) { free(text) } }
    return connect(texts.map { UnsafePointer($0.0) } + [nil], texts.map { UnsafePointer($0.1) } + [nil])
  }

  private static func obstacle(_ handle: OpaquePointer, _ server: PostgresAddress.Server) -> DatabaseError? {
    // Only a second attempt can be verbose. A server that was silent has no code to tell.
    if PQstatus(handle) != CONNECTION_OK, !String(cString: PQerrorMessage(handle)).contains("timeout expired") {
      PQsetErrorVerbosity(handle, PQERRORS_VERBOSE)
      PQreset(handle)
    }
    guard PQstatus(handle) == CONNECTION_OK else { return DatabaseError(failed: handle, to: server) }
    let version = PQserverVersion(handle) / 10_000
    if version < oldestVersion {
      return .refused("\(server) has version \(version), but \(oldestVersion) or newer is needed")
    }
    let encoding = PQparameterStatus(handle, "server_encoding").map { String(cString: $0) } ?? "UTF8"
    if encoding == "UTF8" || encoding == "SQL_ASCII" { return nil }
    return .refused("the database on \(server) has the encoding \(encoding). Create one with ENCODING 'UTF8'")
  }

  /// What the server said last. A proxy may not pass it on.
  var isReadOnly: Bool {
    ["in_hot_standby", "default_transaction_read_only"].contains { (name: String) in
      PQparameterStatus(handle, name).map { String(cString: $0) } == "on"
    }
  }

  /// Runs statements without parameters as one transaction, and ignores their rows.
  public func execute(_ script: String) throws(DatabaseError) {
    _ = try exchange(isPipeline: false) { PQsendQuery(handle, script) == 1 }
  }

  /// Runs statements that define tables one by one, because Citus passes the whole text of each on to its workers. The
  /// caller must have an open transaction, and no statement may have a semicolon inside.
  public func define(_ script: String) throws(DatabaseError) {
    for statement in script.split(separator: ";") { try execute(String(statement)) }
  }

  @discardableResult
  public func run(_ sql: String, _ parameters: [UInt8]...) throws(DatabaseError) -> PostgresRows {
    guard let rows = try run([PostgresQuery(sql, parameters)]).first else { throw lose("an answer is missing") }
    return rows
  }

  /// Runs statements that change rows as one transaction, with one round trip. Without `BEGIN`, Citus would commit each
  /// on its worker.
  @discardableResult
  public func commit(_ queries: [PostgresQuery]) throws(DatabaseError) -> [PostgresRows] {
    do throws(DatabaseError) {
      return Array(try run([PostgresQuery("BEGIN")] + queries + [PostgresQuery("COMMIT")]).dropFirst().dropLast())
    } catch {
      if PQtransactionStatus(handle) != PQTRANS_IDLE { try? execute("ROLLBACK") }
      throw error
    }
  }

  /// Runs statements with one round trip. Each is compiled only once for this connection.
  @discardableResult
  public func run(_ queries: [PostgresQuery]) throws(DatabaseError) -> [PostgresRows] {
    for query in queries where names[query.sql] == nil {
      let name = "\(namePrefix)\(names.count)"
      _ = try pipeline { PQsendPrepare(handle, name, query.sql, 0, nil) == 1 }
      names[query.sql] = name
    }
    return try pipeline { queries.allSatisfy(send) }
  }

  /// Runs `body` in a transaction, which is committed unless it throws. `mode` follows `BEGIN`.
  public func transaction<Result>(_ mode: String = "", _ body: () throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result
  {
    try execute("BEGIN \(mode)")
    do throws(DatabaseError) {
      let result = try body()
      try execute("COMMIT")
      return result
    } catch {
      try? execute("ROLLBACK")
      throw error
    }
  }

  /// Reads any number of rows in little memory. The caller must have an open transaction.
  public func scan(_ sql: String, _ body: (PostgresRows) throws(DatabaseError) -> Void) throws(DatabaseError) {
    try execute("DECLARE scan NO SCROLL CURSOR FOR \(sql)")
    // A prepared FETCH would keep the columns of its first cursor.
    while let rows = try runUnprepared("FETCH 5000 FROM scan"), rows.count > 0 {
      try rows.eachRow(body)
    }
    try execute("CLOSE scan")
  }

  func runUnprepared(_ sql: String) throws(DatabaseError) -> PostgresRows? {
    try exchange(isPipeline: false) { sendUnprepared(sql) }.first
  }

  /// False if the server is a connection pooler, which makes up the process id that it announces.
  func isDirect() throws(DatabaseError) -> Bool {
    try runUnprepared("SELECT pg_backend_pid()")?.integer(0) == Int64(PQbackendPID(handle))
  }

  /// Whether the server sends something or hangs up within this time, while no statement runs.
  func hearsFromServer(withinMilliseconds limit: Int) -> Bool {
    var socket = pollfd(fd: PQsocket(handle), events: Int16(POLLIN), revents: 0)
    return (0..<limit / Self.stepMilliseconds).contains { _ in poll(&socket, 1, Int32(Self.stepMilliseconds)) > 0 }
  }

  /// What `send` sends is one transaction, unless it has a `BEGIN` or `COMMIT`.
  private func pipeline(_ send: () -> Bool) throws(DatabaseError) -> [PostgresRows] {
    let preamble: [String] = schema.map { ["SELECT set_config('search_path', '\($0)', true)"] } ?? []
    let answers = try exchange(isPipeline: true) {
      PQenterPipelineMode(handle) == 1 && preamble.allSatisfy(sendUnprepared) && send() && PQpipelineSync(handle) == 1
    }
    return Array(answers.dropFirst(preamble.count))
  }

  private func sendUnprepared(_ sql: String) -> Bool { PQsendQueryParams(handle, sql, 0, nil, nil, nil, nil, 1) == 1 }

  private func send(_ query: PostgresQuery) -> Bool {
    // One more byte gives an empty parameter an address. Without one, it would be null.
    var joined: [UInt8] = []
    for parameter in query.parameters { joined += parameter }
    joined.append(0)
    return joined.withUnsafeBytes { bytes in
      var place = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
      let values = query.parameters.map { parameter in
        defer { place = place?.advanced(by: parameter.count) }
        return place
      }
      let lengths = query.parameters.map { Int32(clamping: $0.count) }
      return PQsendQueryPrepared(
        handle, names[query.sql] ?? "", Int32(values.count), values, lengths, lengths.map { _ in 1 }, 1) == 1
    }
  }

  /// Sends something, and reads all answers. Throws the first error among them.
  private func exchange(isPipeline: Bool, _ send: () -> Bool) throws(DatabaseError) -> [PostgresRows] {
    guard !isLost, send() else { throw lose() }
    var answers: [PostgresRows] = []
    var failure: DatabaseError?
    while true {
      try awaitAnswer()
      guard let result = PQgetResult(handle) else {
        if isPipeline { continue } else { break }
      }
      let status = PQresultStatus(result)
      if status == PGRES_FATAL_ERROR { failure = failure ?? DatabaseError(result) }
      let rows = PostgresRows(result)
      if let failure, failure.isAway { throw lose(failure.message) }
      if status == PGRES_PIPELINE_SYNC { break }
      answers.append(rows)
    }
    if isPipeline, PQexitPipelineMode(handle) != 1 { throw lose() }
    if let failure { throw failure }
    return answers
  }

  /// The silence is counted in steps and not by the clock, so a pause of this process does not count.
  private func awaitAnswer() throws(DatabaseError) {
    var silence = 0
    while true {
      let unsent = PQflush(handle)
      guard unsent >= 0, PQstatus(handle) == CONNECTION_OK else { throw lose() }
      if PQisBusy(handle) == 0 { return }
      var socket = pollfd(fd: PQsocket(handle), events: Int16(unsent > 0 ? POLLIN | POLLOUT : POLLIN), revents: 0)
      if poll(&socket, 1, Int32(Self.stepMilliseconds)) == 0 {
        silence += Self.stepMilliseconds
        if silence >= timeoutMilliseconds || isAbandoned() { throw lose("it does not answer") }
      } else {
        silence = 0
        guard PQconsumeInput(handle) == 1 else { throw lose() }
      }
    }
  }

  private func lose(_ reason: String = "the connection was lost") -> DatabaseError {
    isLost = true
    return .away("\(server): \(reason)")
  }
}
