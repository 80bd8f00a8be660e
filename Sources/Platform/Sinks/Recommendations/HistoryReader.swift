import Database
import Primitives
import Social

/// Collects a `FollowHistory` from the results.
///
/// It leaves out private, suspended and deleted accounts with all choices by them and of them, and choices across a
/// block. So not even the order of a list depends on a private follow.
struct HistoryReader: Sendable {
  private typealias Choice = FollowHistory.Choice

  /// Only so many follows count, the newest, and as many tastes. This limits the size of the model.
  private static let mostChoices = 4_000_000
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
      follows = try choices("SELECT user, target, id FROM bond WHERE kind = \(bond: .follow)", rows)
    }
    tastes = try store.read(.recommendations) { rows throws(DatabaseError) in
      try choices("SELECT user, author, id FROM taste", rows)
    }
    try store.read(.timeline) { rows throws(DatabaseError) in
      try readAuthors(rows)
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
    try rows.scan("SELECT user FROM bond WHERE kind = \(bond: .lock)") { hidden.insert($0.user(0)) }
    try rows.scan("SELECT user, target FROM bond WHERE kind = \(bond: .block)") { row in
      blocked[row.user(0), default: []].insert(row.user(1))
      blocked[row.user(1), default: []].insert(row.user(0))
    }
  }

  private mutating func choices(_ sql: String, _ rows: any SinkRows) throws(DatabaseError) -> [Choice] {
    var all: [Choice] = []
    func trim() { all = Array(all.sorted().suffix(Self.mostChoices)) }
    try rows.scan(sql) { row in
      guard let id = row.eventID(2), let user = number(row.user(0)) else { return }
      guard blocked[row.user(0)]?.contains(row.user(1)) != true, let target = number(row.user(1)) else { return }
      all.append(Choice(user, target, at: Self.moment(id)))
      if all.count == 2 * Self.mostChoices { trim() }
    }
    if all.count > Self.mostChoices { trim() }
    return all
  }

  private mutating func readAuthors(_ rows: any SinkRows) throws(DatabaseError) {
    try rows.scan("SELECT user, min(stamp), max(stamp) FROM post WHERE kind <> \(post: .comment) GROUP BY user") {
      row in
      guard let author = numberIfRoom(row.user(0)) else { return }
      let first = Self.moment(EventID(atLeast: row.integer(1)))
      posting[author] = first...Self.moment(EventID(atLeast: row.integer(2) + Self.postingMilliseconds))
      lastPost = max(lastPost, Self.moment(EventID(atLeast: row.integer(2))))
    }
    guard numbers.count < Self.fewestPeople else { return }
    try rows.scan("SELECT DISTINCT user FROM profile") { _ = numberIfRoom($0.user(0)) }
  }

  /// The time and some random bits, which put an import's follows without times in a random order.
  private static func moment(_ id: EventID) -> Int64 { Int64(id.bits.high >> 1) }

  private mutating func numberIfRoom(_ user: UserID) -> Int32? {
    numbers.count < Self.fewestPeople ? number(user) : numbers[user]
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
