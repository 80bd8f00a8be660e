import Feeds
import Social
import Testing

@Test(arguments: Store.allCases) func aNewcomerGetsPopularAuthorsUntilRejectingThem(_ store: Store) throws {
  let world = try World(store)
  let posts = try users(1...4).map { try world.add($0, .post(text: "welcome")) }
  for author: Int64 in 1...5 {
    for fan in users(100...100 + author) { try world.add(fan, .follow(UserID(number: author))) }
  }
  func recommended() throws -> [UserID] { try world.reader.feeds.recommendations(for: 9).map(\.user) }
  #expect(try recommended() == [4, 3, 2, 1], "5 has never posted")
  try world.add(9, .follow(4))
  try world.add(9, .unfollow(4))
  try world.add(9, .report(.user(3), reason: "spam"))
  try world.add(9, .report(.post(posts[1]), reason: "spam"))
  #expect(try recommended() == [1])
  try world.add(9, .follow(100))
  #expect(try recommended() == [1, 5])
  for unknown in users(200...202) { try world.add(10, .follow(unknown)) }
  #expect(try world.reader.feeds.recommendations(for: 10).first?.reason == .popular, "these follows lead nowhere")
}
