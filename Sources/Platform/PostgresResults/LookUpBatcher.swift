import Database
import Postgres
import Sinks
import Social

/// Merges the look-ups of many tasks into few statements, like a DataLoader. See `SinkRows.interleave`.
///
/// A task runs until it needs rows that are not here yet. Then it is aborted, and runs again once they were fetched for
/// all tasks that wait for the same statements. Each of a task's look-ups gets rows that were read after those of its
/// previous one, because the rules rely on this order: a lock is read after the post that it may cover.
final class LookUpBatcher: SinkRows {
  /// A task that needs more runs by itself, because the cost of its repetitions is quadratic.
  private static let mostAttempts = 24

  private struct Answer {
    /// Statements are numbered in the order of their execution.
    var statement: Int
    var rows: [CopiedRow]
  }

  /// The tasks that wait for one list of statements, with the keys of each statement.
  private struct Request {
    var tasks: [Int] = []
    var keys: [[[UInt8]: [any QueryValue]]]

    mutating func add(_ task: Int, _ lookUps: [LookUp]) {
      tasks.append(task)
      for (place, lookUp) in lookUps.enumerated() {
        for key in lookUp.keys { keys[place][KeyEncoder.encode(key)] = key }
      }
    }
  }

  private let tables: any SinkRows
  /// By SQL and key, the oldest first.
  private var answers: [String: [[UInt8]: [Answer]]] = [:]
  private var statementCount = 0
  /// The newest statement from which the running task has read.
  private var lastRead = 0
  /// The look-ups at which the running task was aborted.
  private var missing: [LookUp]?

  init(_ tables: any SinkRows) { self.tables = tables }

  func complete(_ count: Int, _ task: (Int, any SinkRows) throws(DatabaseError) -> Void) throws(DatabaseError) {
    var ready = Array(0..<count)
    var attempts = [Int](repeating: 0, count: count)
    var requests: [[String]: Request] = [:]
    while true {
      for number in ready {
        attempts[number] += 1
        lastRead = 0
        missing = nil
        let rows: any SinkRows = count == 1 || attempts[number] > Self.mostAttempts ? tables : self
        do throws(DatabaseError) { try task(number, rows) } catch { if missing == nil { throw error } }
        guard let missing else { continue }
        requests[missing.map(\.sql), default: Request(keys: missing.map { _ in [:] })].add(number, missing)
      }
      // The few tasks with an extra step go first, so that they rejoin the others.
      guard let next = requests.min(by: { $0.value.tasks.count < $1.value.tasks.count }) else { return }
      requests[next.key] = nil
      try fetch(next.key, next.value)
      ready = next.value.tasks
    }
  }

  private func fetch(_ statements: [String], _ request: Request) throws(DatabaseError) {
    var found = request.keys.map { [[CopiedRow]](repeating: [], count: $0.count) }
    let lookUps = statements.indices.map { place in
      LookUp(statements[place], Array(request.keys[place].values), isOwn: false) { number, row in
        if let row = row as? PostgresRows { found[place][number].append(CopiedRow(row)) }
      }
    }
    try tables.run(lookUps)
    for (place, sql) in statements.enumerated() {
      statementCount += 1
      var known = answers.removeValue(forKey: sql) ?? [:]
      for (key, rows) in zip(request.keys[place].keys, found[place]) {
        known[key, default: []].append(Answer(statement: statementCount, rows: rows))
      }
      answers[sql] = known
    }
  }

  /// False if some rows are not here.
  private func replay(_ sql: String, _ keys: [[any QueryValue]], _ row: (Int, any ResultRow) -> Void) -> Bool {
    if keys.isEmpty { return true }
    guard let known = answers[sql] else { return false }
    let previous = lastRead
    for (number, key) in keys.enumerated() {
      guard let answer = known[KeyEncoder.encode(key)]?.first(where: { $0.statement > previous }) else { return false }
      lastRead = max(lastRead, answer.statement)
      for copy in answer.rows { row(number, copy) }
    }
    return true
  }

  private func abort(at lookUps: [LookUp]) -> DatabaseError {
    missing = missing ?? lookUps
    return DatabaseError(state: "57014", "the look-up waits for its batch")
  }

  // MARK: - SinkRows

  func lookUp(_ sql: String, _ keys: [[any QueryValue]], isOwn: Bool, _ row: (Int, any ResultRow) -> Void)
    throws(DatabaseError)
  {
    guard replay(sql, keys, row) else { throw abort(at: [LookUp(sql, keys, isOwn: isOwn, row: { _, _ in })]) }
  }

  func run(_ lookUps: [LookUp]) throws(DatabaseError) {
    for lookUp in lookUps where !replay(lookUp.sql, lookUp.keys, lookUp.row) { throw abort(at: lookUps) }
  }

  var isRemote: Bool { true }

  func scan(_ sql: String, _ row: (any ResultRow) -> Void) throws(DatabaseError) { try tables.scan(sql, row) }

  func progress(around users: Set<UserID>) throws(DatabaseError) -> [UserID: SocialReader.Progress] {
    try tables.progress(around: users)
  }

  func firstDigests(forIDsOf events: [Event]) throws(DatabaseError) -> [EventDigest?] {
    try tables.firstDigests(forIDsOf: events)
  }

  func timeOfText(beyond reach: SearchWindow.Reach, before time: Int64) throws(DatabaseError) -> Int64? {
    try tables.timeOfText(beyond: reach, before: time)
  }

  func hits(_ search: Search, before: SearchPosition?, count: Int) throws(DatabaseError) -> [SearchHit] {
    try tables.hits(search, before: before, count: count)
  }
}

/// Makes a list of parameters hashable.
private final class KeyEncoder: BinaryParameters {
  private var encoded: [UInt8] = []

  static func encode(_ key: [any QueryValue]) -> [UInt8] {
    let encoder = KeyEncoder()
    encoder.encoded.reserveCapacity(96)
    for value in key { value.bind(to: encoder, at: 0) }
    return encoder.encoded
  }

  func bind(_ parameter: Int32, _ bytes: UnsafeRawBufferPointer) {
    append(length: bytes.count)
    encoded.append(contentsOf: bytes)
  }

  func bindNull(_ parameter: Int32) { append(length: -1) }

  private func append(length: Int) { withUnsafeBytes(of: length) { encoded.append(contentsOf: $0) } }
}

/// A row that stays readable after `PostgresRows` has moved on.
private struct CopiedRow: ResultRow {
  /// It owns the bytes.
  private let owner: PostgresRows
  private let columns: [(bytes: UnsafeRawBufferPointer, integer: Int64, isNull: Bool)]

  init(_ row: PostgresRows) {
    owner = row
    columns = (0..<row.columnCount).map { (row.bytes($0), row.integer($0), row.isNull($0)) }
  }

  func integer(_ column: Int32) -> Int64 { columns[Int(column)].integer }
  func text(_ column: Int32) -> String { String(decoding: bytes(column), as: UTF8.self) }
  func isNull(_ column: Int32) -> Bool { columns[Int(column)].isNull }
  func bytes(_ column: Int32) -> UnsafeRawBufferPointer { columns[Int(column)].bytes }
  func user(_ column: Int32) -> UserID { UserID(stored: bytes(column)) ?? .nobody }
}
