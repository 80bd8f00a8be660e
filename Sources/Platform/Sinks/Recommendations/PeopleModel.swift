import Libc
import Social

/// Somebody to offer, with the reasons that the model knows. They may be outdated, so the reader checks them.
package struct Lead: Sendable {
  package var user: UserID
  /// Somebody whom the seeker follows, and who follows the user.
  package var friend: UserID?
  package var isFollower = false
  package var isNear = false
  package var isPopular = false

  package init(_ user: UserID, friend: UserID? = nil, isFollower: Bool = false, isPopular: Bool = false) {
    self.user = user
    self.friend = friend
    self.isFollower = isFollower
    self.isPopular = isPopular
  }

  /// The fewest public followers of a popular user.
  package static let popularFollowers = 2
}

/// A `PeopleRanking` with the users that its numbers stand for. It is empty before the first training.
package struct PeopleModel: Sendable {
  /// In ascending order.
  var users: [UserID] = []
  var ranking = PeopleRanking()

  /// The best first. The lists have the newest first.
  package func leads(
    for user: UserID, following: [UserID], newFollowers: [UserID], tastes: [UserID], excluded: Set<UserID>
  ) -> [Lead] {
    let seeker = Seeker(
      person: person(user), following: following.compactMap(person), newFollowers: newFollowers.compactMap(person),
      tastes: tastes.compactMap(person), excluded: excluded.compactMap(person))
    return ranking.ranked(for: seeker).map { candidate in
      var lead = Lead(users[Int(candidate.person)], friend: candidate.friend.map { users[Int($0)] })
      lead.isFollower = candidate.features[.follower] > 0
      lead.isNear = candidate.isNear
      lead.isPopular = candidate.features[.followers] >= logf(Float(Lead.popularFollowers))
      return lead
    }
  }

  /// For each user, the one of these authors whose fans care most about that user, if any.
  package func similarAuthors(to others: [UserID], among tastes: [UserID]) -> [UserID?] {
    let tastes = tastes.compactMap(person)
    return others.map { other in
      person(other).flatMap { ranking.authors.strongest(of: tastes, for: $0) }.map { users[Int($0)] }
    }
  }

  /// The people with the highest personalised PageRank, the nearest first.
  package func nearness(of user: UserID, following: [UserID], count: Int) -> [(user: UserID, nearness: Float)] {
    let seeker = Seeker(person: person(user), following: following.prefix(Seeker.longestList).compactMap(person))
    let members = Neighbourhood(of: seeker, in: ranking.graph).members
    let ranks = members.map { $0.person == seeker.person ? 0 : $0.rank }
    return ranks.placesOfLargest(count).map { (users[Int(members[$0].person)], ranks[$0]) }
  }

  private func person(_ user: UserID) -> Int32? {
    var low = 0
    var high = users.count
    while low < high {
      let middle = (low + high) / 2
      if users[middle] < user { low = middle + 1 } else { high = middle }
    }
    return low < users.count && users[low] == user ? Int32(low) : nil
  }
}
