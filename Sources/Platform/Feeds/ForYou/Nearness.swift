import Database
import Sinks
import Social
import Visibility

/// How near other people are to a reader. It follows only the reader's own choices and those of followed users, so
/// nobody gets nearer by following or liking the reader.
struct Nearness {
  private static let ofFollowed = 0.6
  /// For the author whom the reader has last reacted to or followed. Earlier ones get less.
  private static let ofNewestTaste = 0.6
  /// For each followed user who follows somebody.
  private static let ofSecondStep = 0.1
  private static let friendCount = 8
  private static let followsOfAFriend = 25
  private static let chosenCount = 40
  private static let secondStepCount = 15

  /// Strangers are missing.
  private(set) var values: [UserID: Double] = [:]
  /// The few whose posts are looked up, even if they are not popular.
  private(set) var nearest: [UserID] = []
  /// The reader, and those whom the reader has rejected and does not follow.
  let unwanted: Set<UserID>

  /// `tastes` are the authors that the reader cares about, the newest first.
  init(to reader: UserID, tastes: [UserID], _ feed: Feed) throws(DatabaseError) {
    let followed = try Set(feed.followed())
    let unwanted = try Set(feed.view.rejected(by: reader)).subtracting(followed).union([reader])
    func isWanted(_ user: UserID) -> Bool { !unwanted.contains(user) && !feed.viewer.hides(user) }
    self.unwanted = unwanted

    try feed.loadBlocks(with: tastes)
    for user in followed where user != reader { values[user] = Self.ofFollowed }
    for (place, user) in tastes.filter(isWanted).enumerated() {
      values[user, default: 0] += Self.ofNewestTaste / (1 + Double(place) / 20)
    }
    nearest = Self.first(Self.chosenCount, of: values)

    let friends = try feed.present(Array(nearest.filter(followed.contains).prefix(Self.friendCount)))
    let closed = try feed.closed(among: friends)
    let follows = try feed.view.bonds(
      of: friends.filter { !closed.contains($0) }, .follow, limit: Self.followsOfAFriend)
    try feed.loadBlocks(with: follows.map(\.recipient))
    var further: [UserID: Double] = [:]
    for user in follows.map(\.recipient) where values[user] == nil && isWanted(user) {
      further[user] = min(Self.ofFollowed, further[user, default: 0] + Self.ofSecondStep)
    }
    nearest += Self.first(Self.secondStepCount, of: further)
    values.merge(further, uniquingKeysWith: +)
  }

  private static func first(_ count: Int, of values: [UserID: Double]) -> [UserID] {
    values.sorted { $0.value == $1.value ? $0.key < $1.key : $0.value > $1.value }.prefix(count).map(\.key)
  }
}
