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
  /// Frequent words are found sooner by reading so many posts than by the index.
  private static let recentCount: Int64 = 1000
  /// An author with at most this many texts in the window is searched by the primary key alone.
  private static let authorCount: Int = 2 * SearchWindow.authorTexts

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

  static func timeOfText(beyond reach: SearchWindow.Reach, before time: Int64, in rows: any SinkRows)
    throws(DatabaseError) -> Int64?
  {
    switch reach {
    case .texts(let count):
      let newest = "SELECT newest FROM slice WHERE newest < ?1 ORDER BY newest DESC LIMIT 1 OFFSET ?2"
      return try rows.all("SELECT * FROM (\(newest)) AS one", time, count / sliceCount) { $0.integer(0) }.first
    case .author(let user):
      let own = "SELECT id FROM doc WHERE user = ?1 AND id < ?2 ORDER BY id DESC LIMIT 1 OFFSET ?3"
      let ids: [EventID] = try rows.all(
        "SELECT * FROM (\(own)) AS one", user, EventID(atLeast: time), SearchWindow.authorTexts, read: { $0.eventID(0) }
      )
      return ids.first?.milliseconds
    }
  }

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
      let start = firstID(at: search.since)
      let end = firstID(at: before.time < SearchPosition.latestTime ? before.time + 1 : 0xffff_ffff_ffff)
      let newest = try read(
        """
        SELECT \(columns) FROM (SELECT \(columns), terms \(own) ORDER BY id DESC LIMIT \(authorCount)) AS own
        WHERE \(filter) ORDER BY id DESC LIMIT $5::bigint
        """, user, start, end)
      if newest.count == count, let last = newest.last {
        // Within the last millisecond, offsets decide instead of ids.
        return try read(
          """
          SELECT \(columns) FROM (SELECT \(columns), terms \(own) OFFSET 0) AS own
          WHERE \(filter) ORDER BY time \(order) LIMIT $5::bigint
          """, user, firstID(at: last.position.time), end)
      }
      let older = """
        SELECT 1 FROM doc WHERE user = $1::bytea AND id >= $2::uuid AND id < $3::uuid OFFSET \(authorCount) LIMIT 1
        """
      if try connection.run(PostgresSQL.dialect(older, schema: schema), user, start, end).count == 0 { return newest }
    }
    var hits = try read(
      """
      SELECT \(columns) FROM (SELECT * FROM doc WHERE (time, \(position) AND time >= $8::bigint
        ORDER BY time \(order) LIMIT $7::bigint) AS recent
      WHERE \(matches) ORDER BY time \(order) LIMIT $5::bigint
      """, (search.phrases.isEmpty ? Int64.max : recentCount).parameter, search.since.parameter)
    if hits.count == count || search.phrases.isEmpty { return hits }

    hits = []
    let overlapping = try connection.run(
      "SELECT number, newest FROM \(schema).slice WHERE newest >= $1::bigint AND oldest <= $2::bigint ORDER BY newest DESC",
      search.since.parameter, before.time.parameter)
    var slices = overlapping.all { (number: $0.integer(0), newest: $0.integer(1)) }[...]
    var step = 2
    while let next = slices.first, hits.count < count || hits[count - 1].position.time <= next.newest {
      // `+ 0` keeps the planner from the index of times.
      hits += try read(
        """
        SELECT found.* FROM unnest($7::bigint[]) AS wanted, LATERAL (
          SELECT \(columns) FROM doc WHERE words @@ replace($8::text, '%', wanted || ':')::tsquery
            AND (time + 0, \(position) AND time + 0 >= $9::bigint AND \(matches)
          ORDER BY time + 0 \(order) LIMIT $5::bigint) AS found
        """, PostgresArray(slices.prefix(step).map(\.number)).bytes, query(search), search.since.parameter,
        usesWords: true)
      hits.sort(by: >)
      slices = slices.dropFirst(step)
      step = min(2 * step, 64)
    }
    return hits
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
