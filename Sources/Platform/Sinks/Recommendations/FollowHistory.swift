/// What a `PeopleRanking` learns from. People are numbers from 0, so a benchmark can bring any data.
package struct FollowHistory: Sendable {
  /// A follow, or another sign that a user cares about somebody.
  package struct Choice: Sendable, Comparable {
    package var user: Int32
    package var target: Int32
    /// Any number that grows with time.
    package var moment: Int64

    package init(_ user: Int32, _ target: Int32, at moment: Int64) {
      self.user = user
      self.target = target
      self.moment = moment
    }

    package static func < (a: Choice, b: Choice) -> Bool {
      a.moment != b.moment ? a.moment < b.moment : (a.user, a.target) < (b.user, b.target)
    }
  }

  let count: Int
  /// The oldest first. No pair is there twice.
  var follows: [Choice]
  /// Follows, likes, shares and comments in the same form.
  var tastes: [Choice]
  /// The moments in which somebody counts as one who posts.
  var posting: [Int32: ClosedRange<Int64>] = [:]
  /// The moment of the newest event.
  var now: Int64 = 0

  package init(count: Int, follows: [Choice], tastes: [Choice]) {
    self.count = count
    self.follows = follows
    self.tastes = tastes
  }

  /// The history as it was before a moment.
  func before(_ moment: Int64) -> FollowHistory {
    var earlier = self
    earlier.follows = Array(follows.prefix { $0.moment < moment })
    earlier.tastes = Array(tastes.prefix { $0.moment < moment })
    earlier.now = moment
    return earlier
  }

  /// What a request would know about each of these users.
  package func seekers(_ users: [Int32]) -> [Seeker] {
    var seekers = users.map { Seeker(person: $0) }
    var places = [Int](repeating: -1, count: count)
    for (place, user) in users.enumerated() { places[Int(user)] = place }
    for follow in follows.reversed() {
      let place = places[Int(follow.user)]
      guard place >= 0 else { continue }
      seekers[place].following.append(follow.target)
      seekers[place].excluded.append(follow.target)
    }
    for taste in tastes.reversed() {
      let place = places[Int(taste.user)]
      if place >= 0 { seekers[place].tastes.append(taste.target) }
    }
    return seekers
  }
}

/// The user who asks for people to follow. The lists have the newest first, and may be newer than the graph.
package struct Seeker: Sendable {
  /// How many of the follows and of the followers count.
  package static let longestList = 200
  package static let mostTastes = 400

  /// Nil if the graph does not have the user.
  var person: Int32?
  var following: [Int32] = []
  /// The graph adds the followers that it knows.
  var newFollowers: [Int32] = []
  var tastes: [Int32] = []
  /// Those who must not be offered.
  package var excluded: [Int32] = []
}
