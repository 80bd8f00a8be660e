import Database
import Social

/// The model of authors for recommendations.
enum RecommendationModel {
  /// The number of authors in the model, the most popular ones. For others there is too little data.
  static let authorCount = 2000
  /// The number of newest authors that count for each user. This limits the work for one user.
  static let authorsPerUser = 200
  /// These values are from `Benchmarks/recommendations`.
  static let lambda = 300.0
  static let halfLife = 50.0

  /// The users' choices as indexes into `authors`, and the number of users who chose at least two.
  static func choices(_ rows: any SinkRows) throws(DatabaseError) -> (
    authors: [UserID], choices: SharedChoices, people: Int
  ) {
    var popularity: [UserID: Int64] = [:]
    try rows.scan("SELECT author, count(*) FROM taste GROUP BY author") {
      popularity[$0.user(0), default: 0] += $0.integer(1)
    }
    let order = popularity.sorted { ($0.value, $1.key) > ($1.value, $0.key) }
    let authors = order.prefix(authorCount).map(\.key)
    let places = Dictionary(uniqueKeysWithValues: authors.enumerated().map { ($1, $0) })
    var choices = SharedChoices(count: authors.count, halfLife: halfLife)
    var people = 0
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
    try rows.scan("SELECT user, author, id FROM taste ORDER BY user") { row in
      let user = row.user(0)
      if user != current { finish() }
      current = user
      if let place = places[row.user(1)], let id = row.eventID(2) { chosen.append((id, place)) }
    }
    finish()
    return (authors, choices, people)
  }
}

extension SocialReader {
  /// The authors that a user cares about, the newest first.
  package func tastes(of user: UserID) throws(DatabaseError) -> [UserID] {
    try store.read(.recommendations) { rows throws(DatabaseError) in
      try rows.own("SELECT author FROM taste WHERE user = ?1 ORDER BY id DESC, author LIMIT 100", user) { $0.user(0) }
    }
  }

  package func model(wanted: [UserID]) throws(DatabaseError) -> StoredModel { try store.model(wanted: wanted) }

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
    let learnt = try store.read(.recommendations, RecommendationModel.choices)
    let (authors, choices, people) = learnt
    guard people > 0 else { return nil }
    let model = ItemModel(choices, lambda: RecommendationModel.lambda)
    try store.replaceModel(model, authors)
    return ModelReport(authors: authors.count, people: people)
  }
}
