import Checker
import Feeds
import Social

/// Compares a viewer's people to follow with the checker's rules.
struct SuggestionCheck {
  let feeds: FeedReader
  let expected: ExpectedAnswers
  let viewer: UserID

  func run() throws {
    let all = try feeds.recommendations(for: viewer, limit: 100)
    if let wrong = all.first(where: { !expected.maySuggest("\($0.user)") || !hasTrueReason($0) }) {
      throw Broken(promise: "C6: \(viewer) is offered \(wrong.user) as \(wrong.reason)")
    }
    let offered = all.map(\.user.description)
    if let missing = expected.authorsToSuggest.first(where: { !offered.contains($0) }) {
      throw Broken(promise: "C6: \(viewer) is not offered \(missing), although the list has room")
    }
  }

  private func hasTrueReason(_ one: Recommendation) -> Bool {
    switch one.reason {
    case .followedBy(let friend):
      expected.mayTell(that: "\(viewer)", follows: "\(friend)")
        && expected.mayTell(that: "\(friend)", follows: "\(one.user)")
    case .followsYou: expected.mayTell(that: "\(one.user)", follows: "\(viewer)")
    case .because(let author):
      expected.reads("\(author)") && !expected.hides(user: "\(author)") && !expected.isAbsent("\(author)")
    case .nearby, .popular, .active: true
    }
  }
}
