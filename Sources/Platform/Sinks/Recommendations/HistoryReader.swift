import Database
import Primitives
import Social

/// Collects a `FollowHistory` from the results.
///
/// It leaves out private, suspended and deleted accounts with all choices by them and of them, and choices across a
/// block. So not even the order of a list depends on a private follow.
struct HistoryReader: Sendable {
  private typealias Choice = FollowHistory.Choice

  /// The inequalities keep the query planners from choosing these indexes for other queries.
  static let followIndex = "CREATE INDEX bond_newest ON bond(id, user, target) WHERE \(isFollow);"
  static let tasteIndex = "CREATE INDEX taste_newest ON taste(id, user, author) WHERE user <> author;"
  private static let isFollow = "kind = \(bond: .follow) AND user <> target"

  /// Only so many follows are read, the newest, and as many tastes. This limits the size of the model.
  private static let mostChoices = 4_000_000
  /// How many of the newest posts are read to find people without any follow or fan.
  private static let mostPosts = 20_000
  private static let lookUpBatchSize = 500
  /// While there are fewer people, those without any follow or fan are added, so that there is somebody to offer.
  private static let fewestPeople = 5000
  /// How long somebody counts as one who posts.
  private static let postingMilliseconds: Int64 = 30 * 86_400_000

  private var hidden: Set<UserID> = []
  private var blocked: [UserID: Set<UserID>] = [:]
  /// People have provisional numbers, in the order in which they were met.
  private var numbers: [UserID: Int32] = [:]
  private var follows: [Choice] = []
  private var tastes: [Choice] = []
  private var posting: [Int32: ClosedRange<Int64>] = [:]
  private var lastPost: Int64 = 0

  init(_ store: any ResultStore) throws(DatabaseError) {
    try store.read(.timeline) { rows throws(DatabaseError) in
      try readHidden(rows)
      follows = try choices("SELECT id, user, target FROM bond INDEXED BY bond_newest WHERE \(Self.isFollow)", rows)
    }
    tastes = try store.read(.recommendations) { rows throws(DatabaseError) in
      try choices("SELECT id, user, author FROM taste INDEXED BY taste_newest WHERE user <> author", rows)
    }
    try store.read(.timeline) { rows throws(DatabaseError) in
      try addUnconnectedPeople(rows)
      try readPostingTimes(rows)
      // An account may have become private, and followed somebody, during the reading.
      try readHidden(rows)
    }
  }

  /// The people are numbered in the order of their ids, so both stores give the same history.
  func finished() -> (users: [UserID], history: FollowHistory) {
    var isNeeded = [Bool](repeating: numbers.count <= Self.fewestPeople, count: numbers.count)
    for choice in [follows, tastes].joined() {
      isNeeded[Int(choice.user)] = true
      isNeeded[Int(choice.target)] = true
    }
    let people = numbers.filter { isNeeded[Int($0.value)] && !hidden.contains($0.key) }.sorted { $0.key < $1.key }
    var places = [Int32?](repeating: nil, count: numbers.count)
    for (place, person) in people.enumerated() { places[Int(person.value)] = Int32(place) }
    func renumbered(_ choice: Choice) -> Choice? {
      guard let user = places[Int(choice.user)], let target = places[Int(choice.target)] else { return nil }
      return Choice(user, target, at: choice.moment)
    }
    var history = FollowHistory(
      count: people.count, follows: follows.compactMap(renumbered).sorted(),
      tastes: tastes.compactMap(renumbered).sorted())
    for (place, person) in people.enumerated() { history.posting[Int32(place)] = posting[person.value] }
    history.now = max(lastPost, history.tastes.last?.moment ?? 0)
    return (people.map(\.key), history)
  }

  private mutating func readHidden(_ rows: any SinkRows) throws(DatabaseError) {
    let absent = "SELECT user FROM gone UNION ALL SELECT user FROM sanction WHERE kind = \(target: .user) AND holds = 1"
    try rows.scan(absent) { hidden.insert($0.user(0)) }
    try rows.scan("SELECT user FROM bond INDEXED BY bond_lock WHERE kind = \(bond: .lock)") {
      hidden.insert($0.user(0))
    }
    try rows.scan("SELECT user, target FROM bond INDEXED BY bond_blocker WHERE kind = \(bond: .block)") { row in
      blocked[row.user(0), default: []].insert(row.user(1))
      blocked[row.user(1), default: []].insert(row.user(0))
    }
  }

  private mutating func choices(_ sql: String, _ rows: any SinkRows) throws(DatabaseError) -> [Choice] {
    var all: [Choice] = []
    try rows.scanNewest(sql + " ORDER BY id DESC", limit: Self.mostChoices) { row in
      guard let id = row.eventID(0), let user = number(row.user(1)) else { return }
      guard blocked[row.user(1)]?.contains(row.user(2)) != true, let target = number(row.user(2)) else { return }
      all.append(Choice(user, target, at: Self.moment(id)))
    }
    all.reverse()
    return all
  }

  private mutating func addUnconnectedPeople(_ rows: any SinkRows) throws(DatabaseError) {
    guard numbers.count < Self.fewestPeople else { return }
    let posts = """
      SELECT id, user FROM post INDEXED BY post_recent WHERE kind = \(post: .post) AND stamp <> 0 ORDER BY stamp DESC
      """
    try rows.scanNewest(posts, limit: Self.mostPosts) { addIfRoom($0.user(1)) }
    let profiles = "SELECT DISTINCT user FROM profile ORDER BY user LIMIT \(Self.fewestPeople + hidden.count)"
    try rows.scan(profiles) { addIfRoom($0.user(0)) }
  }

  /// Reads the first and the last post of each person.
  private mutating func readPostingTimes(_ rows: any SinkRows) throws(DatabaseError) {
    let stamps = "SELECT stamp FROM post INDEXED BY post_shown WHERE user = ?1 AND kind <> \(post: .comment)"
    let sql = "SELECT (\(stamps) ORDER BY id LIMIT 1) AS oldest, (\(stamps) ORDER BY id DESC LIMIT 1) AS newest"
    let people = numbers.sorted { $0.key < $1.key }
    for start in stride(from: 0, to: people.count, by: Self.lookUpBatchSize) {
      let keys: [[any QueryValue]] = people[start...].prefix(Self.lookUpBatchSize).map { [$0.key] }
      try rows.lookUp(sql, keys, isOwn: true) { place, row in
        guard let first = row.optionalInteger(0) else { return }
        let last = max(first, row.integer(1))
        let end = Self.moment(EventID(atLeast: last + Self.postingMilliseconds))
        posting[people[start + place].value] = Self.moment(EventID(atLeast: first))...end
        lastPost = max(lastPost, Self.moment(EventID(atLeast: last)))
      }
    }
  }

  /// The time and some random bits, which put an import's follows without times in a random order.
  private static func moment(_ id: EventID) -> Int64 { Int64(id.bits.high >> 1) }

  private mutating func addIfRoom(_ user: UserID) {
    if numbers.count < Self.fewestPeople { _ = number(user) }
  }

  /// Nil for a hidden account.
  private mutating func number(_ user: UserID) -> Int32? {
    if let number = numbers[user] { return number }
    if hidden.contains(user) { return nil }
    let number = Int32(numbers.count)
    numbers[user] = number
    return number
  }
}
