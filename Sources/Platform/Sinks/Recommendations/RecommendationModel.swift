import Database
import Social

/// The model of authors for recommendations, and its file `recommendations/model.db`.
enum RecommendationModel {
  /// The number of authors in the model, the most popular ones. For others there is too little data.
  static let authorCount = 2000
  /// The number of newest authors that count for each user. This limits the work for one user.
  static let authorsPerUser = 200
  /// These values are from `Benchmarks/recommendations`.
  static let lambda = 300.0
  static let halfLife = 50.0

  static func path(_ directory: String) -> String { "\(directory)/\(Sink.recommendations.rawValue)/model.db" }

  static let schema = """
    CREATE TABLE IF NOT EXISTS author(user PRIMARY KEY, place INTEGER NOT NULL, weights BLOB NOT NULL);
    """

  /// The users' choices as indexes into `authors`, and the number of users who chose at least two.
  static func choices(_ files: [ResultFile]) throws(DatabaseError) -> (
    authors: [UserID], choices: SharedChoices, people: Int
  ) {
    var popularity: [UserID: Int64] = [:]
    for file in files {
      let rows = try file.statement("SELECT author, count(*) FROM taste GROUP BY author")
      try rows.eachRow { () throws(DatabaseError) in popularity[rows.user(0), default: 0] += rows.integer(1) }
    }
    let order = popularity.sorted { ($0.value, $1.key) > ($1.value, $0.key) }
    let authors = order.prefix(authorCount).map(\.key)
    let places = Dictionary(uniqueKeysWithValues: authors.enumerated().map { ($1, $0) })
    var choices = SharedChoices(count: authors.count, halfLife: halfLife)
    var people = 0
    for file in files {
      let rows = try file.statement("SELECT user, author, id FROM taste ORDER BY user")
      var current = UserID.nobody
      var chosen: [(id: EventID, place: Int)] = []
      func finish() {
        if chosen.count > 1 {
          chosen.sort { $0.id > $1.id }
          choices.add(chosen.prefix(authorsPerUser).map(\.place))
          people += 1
        }
        chosen.removeAll(keepingCapacity: true)
      }
      try rows.eachRow { () throws(DatabaseError) in
        let user = rows.user(0)
        if user != current { finish() }
        current = user
        if let place = places[rows.user(1)], let id = rows.eventID(2) { chosen.append((id, place)) }
      }
      finish()
    }
    return (authors, choices, people)
  }

  /// Replaces the model. A damaged file is deleted first, because it has nothing else.
  static func write(_ model: ItemModel, _ authors: [UserID], to path: String) throws(DatabaseError) {
    do throws(DatabaseError) { try store(model, authors, in: path) } catch {
      guard error.isCorrupt else { throw error }
      SinkDirectory.removeDatabase(path)
      try store(model, authors, in: path)
    }
  }

  private static func store(_ model: ItemModel, _ authors: [UserID], in path: String) throws(DatabaseError) {
    let connection = try Connection(path: path, .write)
    // The file is never synced, because it may have 16 MB, and other processes' writes may have to wait for a sync. If
    // a power loss damages it, the first training after the start replaces it.
    try connection.execute("PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL")
    try connection.transaction { () throws(DatabaseError) in
      // The table of the first release has room only for users with numbers.
      let isOld = try connection.integer("SELECT count(*) FROM pragma_table_info('author') WHERE pk AND type <> ''") == 1
      try connection.execute((isOld ? "DROP TABLE author;" : "") + schema + "DELETE FROM author;")
      let insert = try connection.prepare("INSERT INTO author VALUES (?, ?, ?)")
      for (place, author) in authors.enumerated() {
        insert.bind(1, author)
        insert.bind(2, Int64(place))
        model.weights[place * model.count..<(place + 1) * model.count].withUnsafeBytes { insert.bind(3, $0) }
        try insert.run()
      }
    }
  }
}

extension SocialReader {
  /// The data that a model was trained on.
  public struct ModelReport: Sendable, Equatable {
    public var authors: Int
    /// The number of users who care about at least two of the authors.
    public var people: Int
  }

  /// Trains a model with the current data and stores it for `recommendations`. Nil if there is no data yet. This may
  /// take seconds, so call it on a separate thread. The old model is used until the new one is complete, even if the
  /// process dies during the training.
  @discardableResult
  public func buildModel() throws(DatabaseError) -> ModelReport? {
    let learnt = try read(.recommendations) { files throws(DatabaseError) in try RecommendationModel.choices(files) }
    let (authors, choices, people) = learnt
    guard people > 0 else { return nil }
    let model = ItemModel(choices, lambda: RecommendationModel.lambda)
    try RecommendationModel.write(model, authors, to: RecommendationModel.path(directory))
    return ModelReport(authors: authors.count, people: people)
  }
}
