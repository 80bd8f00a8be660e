import Database
import Primitives
import Sinks
import Social
import Visibility

/// A user to follow, with the reason.
public struct Recommendation: Sendable, Equatable {
  public enum Reason: Sendable, Equatable {
    /// People who care about this author also care about the recommended one.
    case because(UserID)
    /// This user, whom the reader follows, follows the recommended one.
    case followedBy(UserID)
    /// The recommended one follows the reader.
    case followsYou
    /// A short chain of public follows links the two.
    case nearby
    /// Several people follow the recommended one.
    case popular
    /// The recommended one has used the account in the last 30 days.
    case active
  }

  public var user: UserID
  public var reason: Reason
}

extension FeedReader {
  /// Users that this user may want to follow, the best first. `now`: Unix milliseconds. Without it, no account counts
  /// as fresh or as dormant.
  public func recommendations(for user: UserID, limit: Int = 10, now: Int64? = nil) throws(DatabaseError)
    -> [Recommendation]
  {
    let model = try results.peopleModel()
    let tastes = try results.tastes(of: user, count: Seeker.mostTastes)
    return try read(as: user, follows: 20_000) { feed throws(DatabaseError) in
      var query = try RecommendationQuery(for: user, feed, model, tastes: tastes, limit: min(max(1, limit), 100))
      return try query.run(now: now)
    }
  }
}

/// Makes one list of people to follow. The model only gives leads. Whether somebody may be offered, and whether a reason
/// may name somebody, is decided from the present results.
private struct RecommendationQuery {
  private static let newFollowerCount = 5
  /// A user with so few followers is offered them even if they are fresh.
  private static let fewFollowers = 2
  private static let activeMilliseconds: Int64 = 30 * 86_400_000

  private let user: UserID
  private let feed: Feed
  private let model: PeopleModel
  private let limit: Int
  /// These three have the newest first, and no private account that the user may not read.
  private let friends: [UserID]
  private let newFollowers: [UserID]
  private let tastes: [UserID]
  /// Those who must not be offered, or were already.
  private var excluded: Set<UserID>
  private var found: [Recommendation] = []
  /// Fresh accounts for which nobody vouches. They only fill the rest of the list.
  private var deferred: [Recommendation] = []
  private var fresh: FreshAccounts?
  private var activeSince = Int64.min

  init(for user: UserID, _ feed: Feed, _ model: PeopleModel, tastes: [UserID], limit: Int) throws(DatabaseError) {
    self.user = user
    self.feed = feed
    self.model = model
    self.limit = limit
    let fans = try feed.view.fans(of: .user(user), before: .afterAll, count: Self.newFollowerCount)
    try feed.loadBlocks(with: feed.follows.map(\.recipient) + fans.map(\.reaction.user) + tastes)
    let viewer = feed.viewer
    var rejected = Set(try feed.view.rejected(by: user))
    if flaw("rejected people are recommended") { rejected = [] }
    let unwanted = rejected.union(viewer.estranged.filter { viewer.hides($0) })
    let followed = feed.follows.filter { viewer.heeds($0) }.sorted { $0.stamp > $1.stamp }.map(\.recipient)
    excluded = unwanted.union(followed + [user])

    let newest = fans.sorted(by: >).prefix(Self.newFollowerCount).map(\.reaction).filter { viewer.heeds($0) }
    let isLocked = viewer.relations.holds(user, .lock, user)
    let followers = try feed.granted(newest, locked: isLocked ? [user] : []).map(\.user)
    let nearest = Array(followed.prefix(Seeker.longestList))
    var closed = try feed.closed(among: nearest + followers + tastes)
    if flaw("recommendations tell whom a private account follows") { closed = [] }
    friends = nearest.filter { !closed.contains($0) }
    newFollowers = followers.filter { !closed.contains($0) }
    self.tastes = tastes.filter { !closed.contains($0) && !unwanted.contains($0) }
  }

  mutating func run(now: Int64?) throws(DatabaseError) -> [Recommendation] {
    let ranked = model.leads(
      for: user, following: friends, newFollowers: newFollowers, tastes: tastes, excluded: excluded)
    if let now {
      fresh = try FreshAccounts(feed, candidates: ranked.map(\.user), now: now)
      activeSince = now - Self.activeMilliseconds
    }
    if ranked.count(where: \.isNear) < 10 { try offer(presentNeighbours()) }
    try offer(ranked)
    if flaw("only the model finds strangers") { return found }
    if found.count < limit { try offer(strangers()) }
    if found.count < limit, let fresh { found += try fresh.oldestFirst(deferred) }
    return Array(found.prefix(limit))
  }

  /// Friends of friends and followers, for a user whose surroundings are newer than the model, or private.
  private func presentNeighbours() throws(DatabaseError) -> [Lead] {
    let follows = try feed.view.bonds(of: feed.present(Array(friends.prefix(20))), .follow, limit: 50)
    let order = Dictionary(grouping: follows, by: \.recipient).sorted {
      ($0.value.count, $1.key) > ($1.value.count, $0.key)
    }
    return order.map { Lead($0.key, friend: $0.value.first?.user) } + newFollowers.map { Lead($0, isFollower: true) }
  }

  /// People whom the model may not know yet: authors first, and among them those with the most public followers.
  private func strangers() throws(DatabaseError) -> [Lead] {
    let sample = try feed.view.sampleOfPeople()
    let followers = sample.follows.map(\.user)
    let locked = try feed.view.locked(among: followers)
    var counts: [UserID: Int] = [:]
    for follow in sample.follows where !locked.contains(follow.user) { counts[follow.recipient, default: 0] += 1 }
    let people = sample.authors.union(sample.named).union(followers).union(counts.keys).map { user in
      (user: user, posts: sample.authors.contains(user) ? 1 : 0, followers: counts[user] ?? 0)
    }
    return people.sorted { ($0.posts, $0.followers, $1.user) > ($1.posts, $1.followers, $0.user) }.map {
      Lead($0.user, isPopular: $0.followers >= Lead.popularFollowers)
    }
  }

  /// Fills the list with the first of these who may be offered.
  private mutating func offer(_ leads: [Lead]) throws(DatabaseError) {
    var rest = leads.filter { !excluded.contains($0.user) }[...]
    var count = limit - found.count
    while found.count < limit, !rest.isEmpty {
      let fit = try checked(Array(rest.prefix(count)))
      let unvouched = try fresh?.unvouched(among: fit.filter(needsVouching).map(\.user)) ?? []
      for one in fit where found.count < limit {
        guard excluded.insert(one.user).inserted else { continue }
        if unvouched.contains(one.user) { deferred.append(one) } else { found.append(one) }
      }
      rest = rest.dropFirst(count)
      count *= 2
    }
  }

  private func needsVouching(_ one: Recommendation) -> Bool {
    switch one.reason {
    case .followedBy: false
    case .followsYou: newFollowers.count > Self.fewFollowers
    case .because, .nearby, .popular, .active: true
    }
  }

  /// Those who are public and present, each with the most telling reason that holds.
  private func checked(_ leads: [Lead]) throws(DatabaseError) -> [Recommendation] {
    let users = leads.map(\.user)
    let similar = model.similarAuthors(to: users, among: tastes)
    let named = Set(users + leads.compactMap(\.friend) + similar.compactMap(\.self))
    let present = try Set(feed.present(Array(named)))
    let locked = try feed.view.locked(among: users)
    let claims = leads.map(claimedFollow)
    let ties = try feed.view.ties(for: claims.compactMap(\.self))
    func reason(_ place: Int) -> Recommendation.Reason {
      if let follow = claims[place], present.contains(follow.user), holds(follow, ties) {
        return follow.recipient == user ? .followsYou : .followedBy(follow.user)
      }
      if let author = similar[place], present.contains(author) { return .because(author) }
      if leads[place].isNear, claims[place] == nil { return .nearby }
      return leads[place].isPopular ? .popular : .active
    }
    let fit = users.indices.filter { present.contains(users[$0]) && !locked.contains(users[$0]) }
    let all = fit.map { Recommendation(user: users[$0], reason: reason($0)) }
    let active = try feed.view.active(among: Set(all.filter { $0.reason == .active }.map(\.user)), since: activeSince)
    return all.filter { $0.reason != .active || active.contains($0.user) }
  }

  /// The follow that would be the reason for a lead.
  private func claimedFollow(_ lead: Lead) -> Reaction? {
    if let friend = lead.friend { return Reaction(friend, to: .user(lead.user), at: 0) }
    return lead.isFollower ? Reaction(lead.user, to: .user(user), at: 0) : nil
  }

  private func holds(_ follow: Reaction, _ ties: Relations) -> Bool {
    if flaw("a recommendation names a follow that has ended") { return true }
    let target = Bond.Target.user(follow.recipient)
    guard let state = ties.bonds[Bond(follow.user, .follow, target)], state.holds else { return false }
    if ties.isBlocked(between: follow.user, follow.recipient) { return false }
    if follow.recipient == user, feed.viewer.relations.holds(user, .lock, user) {
      return ties.isAcceptedFollower(follow.user, of: user)
    }
    return ties.isInForce(follow: Reaction(follow.user, to: target, at: state.stamp))
  }
}
