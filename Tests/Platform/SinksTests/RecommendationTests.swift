import Database
import Feeds
import Results
import Sinks
import Social
import Testing

extension World {
  fileprivate func suggested(to user: UserID) throws -> [UserID] {
    try reader.feeds.recommendations(for: user, limit: 100).map(\.user)
  }

  fileprivate func reason(for other: UserID, to user: UserID) throws -> Recommendation.Reason? {
    try reader.feeds.recommendations(for: user, limit: 100).first { $0.user == other }?.reason
  }

  fileprivate func follow(_ targets: [UserID], by people: [UserID]) throws {
    try send(together: people.flatMap { user in targets.map { event(user, .follow($0)) } })
  }
}

@Test(arguments: Store.allCases, [false, true])
func aNewcomerGetsPopularAuthorsUntilRejectingThem(_ store: Store, isTrained: Bool) throws {
  let world = try World(store)
  let posts = try users(1...4).map { try world.add($0, .post(text: "welcome")) }
  for author: Int64 in 1...4 { try world.follow([UserID(number: author)], by: users(100...100 + author)) }
  if isTrained { try world.reader.buildModel() }
  #expect(try world.suggested(to: 9).prefix(4) == [4, 3, 2, 1])
  #expect(try world.reason(for: 4, to: 9) == .popular)
  try world.add(9, .follow(4))
  try world.add(9, .unfollow(4))
  try world.add(9, .report(.user(3), reason: "spam"))
  try world.add(9, .report(.post(posts[1]), reason: "spam"))
  try world.add(9, .dismissSuggestion(1))
  #expect(try world.suggested(to: 9).sorted() == users(100...104))
  #expect(try world.suggested(to: 10).contains(1))
  #expect(try world.differences() == [])
}

@Test(arguments: Store.allCases, [false, true])
func freshAccountsThatFollowEachOtherComeLast(_ store: Store, isTrained: Bool) throws {
  let world = try World(store)
  func firstTen() throws -> Set<UserID> {
    Set(try world.reader.feeds.recommendations(for: 99, now: world.now).map(\.user))
  }
  let honest = users(1...12)
  let ring = users(101...112)
  try world.send(together: honest.map { world.event($0, .post(text: "news")) })
  try world.follow(honest, by: users(21...23))
  world.wait(hours: 48)
  try world.send(together: ring.map { world.event($0, .post(text: "spam")) })
  for member in ring { try world.follow(ring.filter { $0 != member } + [99], by: [member]) }
  if isTrained { try world.reader.buildModel() }
  #expect(try firstTen().count == 10)
  #expect(try firstTen().isDisjoint(with: ring))
  try world.add(1, .follow(105))
  #expect(try firstTen().intersection(ring) == [105], "an established account can vouch for a newcomer")
  var ancient = world.event(500, .post(text: "years ago"))
  ancient.id = EventID(atLeast: world.start / 2)
  ancient.isImported = true
  try world.send(ancient)
  #expect(try firstTen().isDisjoint(with: ring), "beside one ancient account all are fresh, but some are older")
}

@Test(arguments: Store.allCases) func dormantAccountsAndRemovedFollowersAreNotOffered(_ store: Store) throws {
  let world = try World(store)
  try world.add(1, .post(text: "long ago"))
  world.wait(hours: 31 * 24)
  for author in users(2...3) { try world.add(author, .post(text: "today")) }
  try world.add(3, .follow(9))
  try world.add(9, .removeFollower(3))
  #expect(try world.reader.feeds.recommendations(for: 9, now: world.now).map(\.user) == [2])
}

@Test(arguments: Store.allCases) func theSecondUserIsOfferedTheFirst(_ store: Store) throws {
  let world = try World(store)
  try world.add(user("ada"), .profile([.name: "Ada"]))
  #expect(try world.reason(for: user("ada"), to: 2) == .active)
  try world.reader.buildModel()
  #expect(try world.suggested(to: 2) == [user("ada")])
  #expect(try world.suggested(to: user("ada")) == [])
}

@Test(arguments: Store.allCases) func reasonsEndWithoutAnotherTraining(_ store: Store) throws {
  let world = try World(store)
  try world.follow(users(10...25), by: [2])
  try world.follow([30], by: [10, 11, 12])
  try world.follow([1], by: [3])
  try world.reader.buildModel()
  try world.add(1, .follow(2))
  #expect(try world.reason(for: 10, to: 1) == .followedBy(2))
  #expect(try world.reason(for: 3, to: 1) == .followsYou)
  #expect(try world.reason(for: 30, to: 1) == .nearby)
  try world.add(2, .unfollow(10))
  try world.add(11, .block(2))
  try world.add(3, .unfollow(1))
  #expect(try world.reason(for: 10, to: 1) == .active)
  #expect(try world.reason(for: 11, to: 1) == .active)
  #expect(try world.reason(for: 3, to: 1) != .followsYou)
  try world.add(2, .lock)
  #expect(try world.reason(for: 12, to: 1) == .active)
  #expect(try world.reason(for: 30, to: 1) == .popular)
}

@Test(arguments: Store.allCases) func privateFollowsChangeNobodyElsesList(_ store: Store) throws {
  let world = try World(store)
  for author in users(10...15) { try world.add(author, .post(text: "hello")) }
  try world.add(2, .lock)
  try world.follow([2, 10], by: [1])
  try world.reader.buildModel()
  let before = try world.reader.feeds.recommendations(for: 1)
  try world.follow([10, 15, 16], by: [2])
  try world.follow([2], by: [14])
  try world.add(2, .acceptFollower(14))
  try world.reader.buildModel()
  #expect(try before.count == 5 && world.reader.feeds.recommendations(for: 1) == before)
  #expect(try world.reason(for: 15, to: 14) == .followedBy(2), "an accepted follower may know")
  #expect(try world.reason(for: 1, to: 2) != .followsYou, "a request is no follow")
}

@Test(arguments: ["DROP TABLE ranking", "UPDATE ranking SET content = substr(content, 9)", "DELETE FROM author"])
func anOlderOrDamagedModelLeavesFriendsOfFriends(_ change: String) throws {
  let world = try World(.files)
  for number: Int64 in 1...3 { try world.add(UserID(number: number), .follow(UserID(number: number + 1))) }
  try world.reader.buildModel()
  try Connection(path: world.folder.path + "/recommendations/model.db", .write).execute(change)
  #expect(try world.suggested(to: 1) == [3])
  try world.reader.buildModel()
  #expect(try world.suggested(to: 1) == [3, 4])
}

/// Each user has a follower and a friend of a friend. In one app people follow the first, and in the other the second.
@Test(arguments: [false, true]) func theRankerLearnsWhomPeopleFollow(followsBack: Bool) {
  var pairs: [(Int32, Int32)] = []
  let people = Array(stride(from: Int32(0), to: 720, by: 4))
  for user in people { pairs += [(user + 1, user), (user, user + 2), (user + 2, user + 3)] }
  let step: Int32 = followsBack ? 1 : 3
  for user in people where user % 12 == 0 { pairs.append((user, user + step)) }
  let follows = pairs.enumerated().map { FollowHistory.Choice($1.0, $1.1, at: Int64($0)) }
  let history = FollowHistory(count: 720, follows: follows, tastes: [])
  #expect(PeopleRanking(history).ranked(for: history.seekers([4])[0]).first?.person == 4 + step)
}

@Test func aWalkMeetsNoMorePeopleAroundALargerStar() {
  let counts = [4000, 20_000].map { size in
    let follows = (1..<Int32(size)).map { FollowHistory.Choice($0, 0, at: Int64($0)) }
    let history = FollowHistory(count: size, follows: follows, tastes: [])
    let graph = FollowGraph(history)
    return history.seekers([0, 1]).map { Neighbourhood(of: $0, in: graph).members.count }
  }
  #expect(counts[0] == counts[1])
}
