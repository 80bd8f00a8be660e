import Database
import Postgres
import Primitives
import Sinks
import Social

/// Turns the changes of a batch into few statements with arrays.
///
/// A statement has no order among its rows. So events that concern the same post, bond or profile go into different
/// rounds, in the order of the log. Most batches need one or two.
final class Rounds {
  private enum Subject: Hashable {
    case post(PostID)
    case bond(Bond)
    case profile(UserID)
    case rulings(Bond.Target)
  }

  /// The runs of one statement.
  private final class Write: RowWrite, BinaryParameters {
    let sql: String
    let types: [PostgresType]
    var rounds: [ParameterArrays?] = []
    unowned let owner: Rounds

    init(columns: String, _ sql: String, _ owner: Rounds) {
      let pairs = columns.split(separator: ",").map { $0.split(separator: " ") }
      types = pairs.compactMap { pair in PostgresType.allCases.first { $0.name == pair[1] } }
      let names = pairs.map { $0[0] }.joined(separator: ", ")
      let given = "given(\(names)) AS (SELECT * FROM \(PostgresSQL.unnest(types)))"
      self.sql = PostgresSQL.dialect("WITH \(given) \(PostgresSQL.insertingWithin(sql))")
      self.owner = owner
    }

    private var arrays: ParameterArrays {
      while rounds.count <= owner.current { rounds.append(nil) }
      let arrays = rounds[owner.current] ?? ParameterArrays(types)
      rounds[owner.current] = arrays
      return arrays
    }

    func bind(_ parameter: Int32, _ bytes: UnsafeRawBufferPointer) { arrays.bind(parameter, bytes) }
    func bindNull(_ parameter: Int32) { arrays.bindNull(parameter) }
    func run() {}
  }

  private var writes: [Write] = []
  private var lastRounds: [Subject: Int] = [:]
  /// The last round in which each user's post is deleted or taken down.
  private var lastDeletions: [UserID: Int] = [:]
  private var current = 0
  private var count = 1

  /// See `WriteSQL`. Within a round, statements run in the order in which they were prepared.
  func prepare(columns: String, _ sql: String) -> any RowWrite {
    let write = Write(columns: columns, sql, self)
    writes.append(write)
    return write
  }

  /// Chooses the round for the statements of this event.
  func begin(_ event: Event) {
    if flaw("changes of one row share a statement") { return }
    let post = event.type == .limitReplies ? event.about : Precedence.post(of: event.includedDeletion ?? event)
    let first =
      event.type == .profile || event.type == .accountDeleted
      ? Subject.profile(event.user) : post.map(Subject.post)
    let second = Bond.of(event).map { Subject.bond($0.bond) } ?? event.ruling.map { Subject.rulings($0.target) }
    current = max(first.flatMap { lastRounds[$0] } ?? -1, second.flatMap { lastRounds[$0] } ?? -1) + 1
    // These read the author's lock, so they keep their order with the changes of that lock.
    let readsLock = event.type == .delete || event.type == .takeDown
    if readsLock, let round = lastRounds[.bond(Bond(event.user, .lock, .user(event.user)))] {
      current = max(current, round + 1)
    }
    if event.type == .lock || event.type == .unlock { current = max(current, lastDeletions[event.user] ?? 0) }
    if readsLock { lastDeletions[event.user] = max(current, lastDeletions[event.user] ?? 0) }
    // It reads all rows of its user.
    if event.type == .accountDeleted { current = max(current, count - 1) }
    if let first { lastRounds[first] = current }
    if let second { lastRounds[second] = current }
    count = max(count, current + 1)
  }

  /// The following statements depend on no others.
  func beginFirst() { current = 0 }

  /// The following statements run after all others.
  func beginLast() { (current, count) = (count, count + 1) }

  /// Returns all statements in their order, and begins the next batch.
  func take() -> [PostgresQuery] {
    var queries: [PostgresQuery] = []
    for round in 0..<count {
      for write in writes where round < write.rounds.count {
        if let arrays = write.rounds[round]?.arrays { queries.append(PostgresQuery(write.sql, arrays.map(\.bytes))) }
      }
    }
    for write in writes { write.rounds = [] }
    lastRounds = [:]
    lastDeletions = [:]
    current = 0
    count = 1
    return queries
  }
}
