import Database
import Social

extension SocialReader {
  /// The authors that a user cares about, the newest first.
  package func tastes(of user: UserID, count: Int = 100) throws(DatabaseError) -> [UserID] {
    try store.read(.recommendations) { rows throws(DatabaseError) in
      try rows.own("SELECT author FROM taste WHERE user = ?1 ORDER BY id DESC, author LIMIT ?2", user, count) { $0.user(0) }
    }
  }

  /// The model of the last training.
  package func peopleModel() throws(DatabaseError) -> PeopleModel { try modelMemory.model(in: store) }

  /// The data that a model was trained on.
  public struct ModelReport: Sendable, Equatable {
    public var authors: Int
    /// The number of users who care about somebody.
    public var people: Int
  }

  /// Trains a model with the current data and stores it for `recommendations`. Nil if there is no data yet. This may
  /// take seconds, so call it on a separate thread. The old model is used until the new one is complete, even if the
  /// process dies during the training.
  @discardableResult
  public func buildModel() throws(DatabaseError) -> ModelReport? {
    let (users, history) = try HistoryReader(store).finished()
    if users.isEmpty, try store.modelVersion() == nil { return nil }
    let model = PeopleModel(users: users, ranking: PeopleRanking(history))
    let authors = model.ranking.authors
    try store.replaceModel(authors.items, authors.authors.map { users[Int($0)] }, ranking: model.storedRanking)
    modelMemory.expire()
    return ModelReport(authors: authors.authors.count, people: Set(history.tastes.lazy.map { $0.user }).count)
  }
}
