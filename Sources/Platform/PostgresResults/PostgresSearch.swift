import Database
import Postgres
import Sinks
import Social

/// The search index in PostgreSQL.
///
/// GIN cannot return the newest first, so the index is cut into slices of posts that arrived together, and each entry of
/// `words` begins with its slice. A search reads the slices with the newest posts until its page is full. GIN only
/// proposes posts; `terms` decides, because PostgreSQL forgets the positions of words in long texts.
///
/// Each entry costs an insertion, and a post of varied letters could have 35,000. So a post with too many has a sign in
/// place of its pairs, or of all its entries, and every search that needs those also proposes the posts with the sign.
struct PostgresSearch: SearchTables {
  static let schema = """
    CREATE TABLE doc(
      user bytea, id uuid, time bigint NOT NULL, offset bigint NOT NULL, partition int NOT NULL, about bytea,
      text text NOT NULL, terms text COLLATE "C" NOT NULL, slice int NOT NULL, words tsvector NOT NULL,
      PRIMARY KEY (user, id));
    CREATE INDEX doc_time ON doc(time, offset, partition);
    CREATE INDEX doc_words ON doc USING gin (words) WITH (fastupdate = off);
    CREATE TABLE slice(number int PRIMARY KEY, docs bigint NOT NULL, oldest bigint NOT NULL, newest bigint NOT NULL);
    \(sliceIndex)
    """
  static let sliceIndex = "CREATE INDEX slice_newest ON slice(newest, oldest);"

  /// The number of posts in a slice.
  private static let sliceCount = 20_000
  /// The budget of a search: how many slices it reads that are wholly older than its position.
  private static let maximumSlices = 128
  /// Frequent words are found sooner by reading so many posts than by the index.
  private static let recentCount: Int64 = 1000
  /// The budget of a search without words, which skips comments.
  private static let maximumScanned: Int64 = 5000

  /// The most entries of a post. Natural texts of the greatest length have fewer different words.
  private static let mostEntries = 4096
  /// The signs. No term has an exclamation mark.
  private static let withoutPairs = "!pairs"
  static let withoutTerms = "!terms"

  private let partitions: Int32
  private let insert: any RowWrite
  private let update: any RowWrite
  private let delete: any RowWrite

  init(_ rounds: Rounds, partitions: Int32) {
    self.partitions = partitions
    // Citus needs the `MATERIALIZED`.
    let words = "array_to_tsvector(string_to_array(replace(g.words, '%', slice || ':'), ' '))"
    insert = rounds.prepare(
      columns:
        "user bytea, id uuid, text text, terms text, words text, time bigint, offset bigint, partition bigint, about bytea",
      """
      , open AS MATERIALIZED (
        SELECT coalesce((SELECT number + (docs >= \(Self.sliceCount))::int FROM slice ORDER BY number DESC LIMIT 1), 0) AS slice),
      added AS (
        INSERT INTO doc SELECT user, id, time, offset, partition, about, text, terms, slice, \(words) FROM given g, open
        ON CONFLICT DO NOTHING RETURNING slice, time)
      INSERT INTO slice AS s SELECT slice, count(*), min(time), max(time) FROM added GROUP BY 1 ON CONFLICT (number) DO UPDATE
        SET docs = s.docs + excluded.docs, oldest = least(s.oldest, excluded.oldest), newest = greatest(s.newest, excluded.newest)
      """)
    update = rounds.prepare(
      columns: "user bytea, id uuid, text text, terms text, words text",
      "UPDATE doc d SET text = g.text, terms = g.terms, words = \(words) FROM given g WHERE d.user = g.user AND d.id = g.id"
    )
    delete = rounds.prepare(
      columns: "user bytea, id uuid", "DELETE FROM doc d USING given g WHERE d.user = g.user AND d.id = g.id")
  }

  func add(_ document: SearchDocument, about: PostID?, offset: Int64) {
    bind(document, to: insert)
    insert.bind(6, document.time)
    insert.bind(7, offset)
    insert.bind(8, Int64(document.post.author.partition(of: partitions)))
    insert.bind(9, optional: about)
  }

  func replace(_ document: SearchDocument) { bind(document, to: update) }
  func remove(_ post: PostID) { delete.bind(keyOf: post) }

  private func bind(_ document: SearchDocument, to write: any RowWrite) {
    let terms = document.terms
    write.bind(keyOf: document.post)
    write.bind(3, document.text)
    write.bind(4, terms)
    Array(Self.entries(ofPost: terms.utf8.split(separator: 32)).joined(separator: [32])).withUnsafeBytes {
      write.bind(5, $0)
    }
  }

  private static func entries(ofPost terms: [Substring.UTF8View]) -> [[UInt8]] {
    let singles = terms.map(entry)
    let all = singles + pairs(terms)
    if all.count <= mostEntries || Set(all).count <= mostEntries { return all }
    return Set(singles).count < mostEntries ? singles + [entry(withoutPairs.utf8)] : [entry(withoutTerms.utf8)]
  }

  /// An entry of the index, with `%` in the place of the slice.
  private static func entry(_ term: some Sequence<UInt8>) -> [UInt8] { [UInt8(ascii: "%")] + term }

  /// In scripts without spaces, single letters are in nearly every post, so pairs of them have entries, too.
  private static func pairs(_ terms: [Substring.UTF8View]) -> [[UInt8]] {
    func isLetter(_ term: Substring.UTF8View) -> Bool { term.first ?? 0 >= 0xe0 && term.count <= 9 }
    return zip(terms, terms.dropFirst()).filter { isLetter($0) && isLetter($1) }.map { entry($0) + "+".utf8 + $1 }
  }

  // MARK: - Reading

  static func hits(
    _ search: Search, before: SearchPosition, count: Int, in schema: String, _ connection: PostgresConnection
  ) throws(DatabaseError) -> [SearchHit] {
    let patterns = search.phrases.map {
      Array("% ".utf8) + $0.terms.utf8.flatMap { $0 == 95 ? [92, 95] : [$0] } + ($0.isOpen ? "%" : " %").utf8
    }
    let common =
      [before.time, before.offset, before.partition, search.findsComments ? 1 : 0, Int64(count)].map(\.parameter)
      + [PostgresArray(of: .text, patterns).bytes]
    func read(_ sql: String, _ more: [UInt8]..., usesWords: Bool = false) throws(DatabaseError) -> [SearchHit] {
      let allow = usesWords ? [PostgresQuery("SELECT set_config('enable_bitmapscan', 'on', true)")] : []
      let query = PostgresQuery(PostgresSQL.dialect(sql, schema: schema), common + more)
      return try connection.run(allow + [query])[allow.count].all { SearchHit($0, partition: $0.integer(6)) }
    }
    let columns = "time, offset, user, id, about, text, partition"
    let position = "offset, partition) < ($1::bigint, $2::bigint, $3::bigint)"
    let order = "DESC, offset DESC, partition DESC"
    let matches = "($4::bigint = 1 OR about IS NULL) AND ' ' || terms || ' ' LIKE ALL ($6::text[])"
    if let author = search.author {
      // The primary key has an author's posts in the order of their times, however many slices lie between them.
      var user: [UInt8] = []
      author.withStoredBytes { user = Array($0) }
      let own = "FROM doc WHERE user = $7::bytea AND id >= $8::uuid AND id < $9::uuid"
      let filter = "(time, \(position) AND \(matches)"
      let end = firstID(at: before.time < SearchPosition.latestTime ? before.time + 1 : 0xffff_ffff_ffff)
      let newest = try read(
        """
        SELECT \(columns) FROM (SELECT \(columns), terms \(own) ORDER BY id DESC LIMIT \(recentCount)) AS own
        WHERE \(filter) ORDER BY id DESC LIMIT $5::bigint
        """, user, firstID(at: 0), end)
      if newest.count == count, let last = newest.last {
        // Within the last millisecond, offsets decide instead of ids.
        return try read(
          """
          SELECT \(columns) FROM (SELECT \(columns), terms \(own) OFFSET 0) AS own
          WHERE \(filter) ORDER BY time \(order) LIMIT $5::bigint
          """, user, firstID(at: last.position.time), end)
      }
      let older = "SELECT 1 FROM doc WHERE user = $1::bytea AND id < $2::uuid OFFSET \(recentCount) LIMIT 1"
      if try connection.run(PostgresSQL.dialect(older, schema: schema), user, end).count == 0 { return newest }
    }
    var hits = try read(
      """
      SELECT \(columns) FROM (SELECT * FROM doc WHERE (time, \(position) ORDER BY time \(order) LIMIT $7::bigint) AS recent
      WHERE \(matches) ORDER BY time \(order) LIMIT $5::bigint
      """, (search.phrases.isEmpty ? maximumScanned : recentCount).parameter)
    if hits.count == count { return hits }
    if search.phrases.isEmpty { return try hits + endOfScan(before: before, in: schema, connection) }

    hits = []
    let (chosen, cursor) = try Self.slices(before: before, in: schema, connection)
    var slices = chosen[...]
    var step = 2
    while let next = slices.first, hits.count < count || hits[count - 1].position.time <= next.newest {
      // `+ 0` keeps the planner from the index of times.
      hits += try read(
        """
        SELECT found.* FROM unnest($7::bigint[]) AS wanted, LATERAL (
          SELECT \(columns) FROM doc WHERE words @@ replace($8::text, '%', wanted || ':')::tsquery
            AND (time + 0, \(position) AND \(matches) ORDER BY time + 0 \(order) LIMIT $5::bigint) AS found
        """, PostgresArray(slices.prefix(step).map(\.number)).bytes, query(search), usesWords: true)
      hits.sort(by: >)
      slices = slices.dropFirst(step)
      step = min(2 * step, 64)
    }
    if let cursor { hits.append(SearchHit(budgetEndingAt: cursor)) }
    return hits
  }

  /// The marker of an exhausted budget, unless the scan has reached the oldest post.
  private static func endOfScan(before: SearchPosition, in schema: String, _ connection: PostgresConnection)
    throws(DatabaseError) -> [SearchHit]
  {
    let sql = """
      SELECT time, offset, partition FROM doc WHERE (time, offset, partition) < ($1::bigint, $2::bigint, $3::bigint)
      ORDER BY time DESC, offset DESC, partition DESC OFFSET $4::bigint LIMIT 1
      """
    func position(skipping count: Int64) throws(DatabaseError) -> SearchPosition? {
      let numbers: [Int64] = [before.time, before.offset, before.partition, count]
      let rows = try connection.run([PostgresQuery(PostgresSQL.dialect(sql, schema: schema), numbers.map(\.parameter))])
      return rows[0].all { SearchPosition(time: $0.integer(0), offset: $0.integer(1), partition: $0.integer(2)) }.first
    }
    // The margin is for rows that were deleted since the scan.
    guard let end = try position(skipping: maximumScanned * 9 / 10),
      let halfway = try position(skipping: maximumScanned / 2)
    else { return [] }
    return [SearchHit(budgetEndingAt: end.roundedUp(atMost: halfway))]
  }

  /// The slices within the budget, the newest first, and a position above all posts of the others. Slices that span
  /// `before` do not count toward the budget, so the cursor always advances.
  private static func slices(before: SearchPosition, in schema: String, _ connection: PostgresConnection)
    throws(DatabaseError) -> (slices: [(number: Int64, newest: Int64)], cursor: SearchPosition?)
  {
    let sql = """
      SELECT number, newest FROM \(schema).slice WHERE newest >= $1::bigint AND oldest <= $1::bigint
      UNION ALL (
        SELECT number, newest FROM \(schema).slice WHERE newest < $1::bigint
        ORDER BY newest DESC LIMIT \(maximumSlices + 1))
      ORDER BY newest DESC
      """
    var found = try connection.run(sql, before.time.parameter).all { (number: $0.integer(0), newest: $0.integer(1)) }
    guard found.count(where: { $0.newest < before.time }) > maximumSlices else { return (found, nil) }
    let unread = SearchPosition(time: found.removeLast().newest, offset: .max, partition: 0)
    let limit = SearchPosition(time: found[found.count - maximumSlices / 8].newest, offset: 0, partition: 0)
    return (found, unread.roundedUp(atMost: limit))
  }

  /// The smallest UUID of a millisecond, as a parameter.
  private static func firstID(at milliseconds: Int64) -> [UInt8] {
    let high: Int64 = milliseconds << 16
    return high.parameter + Int64(0).parameter
  }

  /// The search in GIN's syntax. Terms have no quotes or backslashes.
  private static func query(_ search: Search) -> [UInt8] {
    func quoted(_ word: [UInt8]) -> [UInt8] { [39] + word + [39] }
    func all(_ parts: [[UInt8]], or sign: String) -> [UInt8] {
      Array("(".utf8) + parts.joined(separator: "&".utf8) + "|".utf8 + quoted(entry(sign.utf8)) + ")".utf8
    }
    var parts: [[UInt8]] = []
    for phrase in search.phrases {
      var terms = phrase.terms.utf8.split(separator: 32)
      if phrase.isOpen, let last = terms.popLast() { parts.append(quoted(entry(last)) + ":*".utf8) }
      parts += terms.map { quoted(entry($0)) }
      if case let pairs = pairs(terms), !pairs.isEmpty { parts.append(all(pairs.map(quoted), or: withoutPairs)) }
    }
    return all(parts, or: withoutTerms)
  }
}
