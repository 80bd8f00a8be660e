import Libc

/// Finds people to follow. Candidates come from the seeker's neighbourhood, from the model of authors and from the
/// prominent people, and a `Ranker` orders them. It is pure: the same history always gives the same lists.
package struct PeopleRanking: Sendable {
  package struct Candidate: Sendable {
    package var person: Int32
    /// Whether a chain of follows links the person with the seeker.
    var isNear: Bool
    /// Somebody whom the seeker follows, and who follows the person.
    var friend: Int32?
    var features: Ranker.Features
  }

  /// The most users from whose follows the ranker learns.
  private static let mostExamples = 3000
  /// With fewer, the ranker keeps its first weights.
  private static let fewestExamples = 50

  var graph = FollowGraph()
  var authors = AuthorModel()
  package var ranker = Ranker.untrained

  /// The best first.
  package func ranked(for seeker: Seeker) -> [Candidate] {
    let all = candidates(for: seeker)
    let scores = all.map { ranker.score($0.features) }
    return all.indices.sorted { scores[$0] > scores[$1] }.map { all[$0] }
  }

  private func candidates(for seeker: Seeker) -> [Candidate] {
    var around = Neighbourhood(of: seeker, in: graph)
    let tastes = authors.scores(for: seeker.tastes)
    var taken = Set(seeker.excluded)
    if let person = seeker.person { taken.insert(person) }
    var people: [Int32] = []
    func take(_ count: Int, of source: some Sequence<Int32>) {
      let end = people.count + count
      for person in source {
        if people.count >= end { return }
        if taken.insert(person).inserted { people.append(person) }
      }
    }
    take(120, of: around.members.map { $0.rank }.placesOfLargest(120 + taken.count).map { around.members[$0].person })
    for scores in [tastes.lasting, tastes.recent] {
      take(25, of: scores.placesOfLargest(25 + taken.count).map { authors.authors[$0] })
    }
    take(max(40, 120 - people.count), of: graph.prominent)
    take(10, of: authors.authors)
    take(120 - people.count, of: 0..<Int32(graph.standings.count))
    return people.map { person in
      let place = around.place(of: person)
      let member = around.members[place]
      var features = features(of: member)
      if let place = authors.places[person] {
        features[.taste] = 2 * max(0, tastes.lasting[place]).squareRoot()
        features[.recentTaste] = 2 * max(0, tastes.recent[place]).squareRoot()
        features[.strongTaste] = 4 * tastes.lasting[place]
      }
      return Candidate(person: person, isNear: member.rank > 0, friend: member.friend, features: features)
    }
  }

  private func features(of member: Neighbourhood.Member) -> Ranker.Features {
    let standing = graph.standings[Int(member.person)]
    var features = Ranker.Features.zero
    features[.rank] = logf(member.rank + 1e-5)
    features[.common] = log1pf(member.common)
    features[.rare] = member.rare.squareRoot()
    features[.recent] = member.recent.squareRoot()
    features[.third] = logf(member.third + 1e-3)
    features[.follower] = member.follower > 0 ? 1 : 0
    features[.newFollower] = member.follower
    features[.links] = log1pf(Float(graph.links(of: member.person).count))
    features[.followers] = standing.followers
    features[.gained] = standing.gained
    features[.made] = standing.made
    features[.idle] = standing.idle
    features[.posts] = standing.posts
    return features
  }
}

extension PeopleRanking {
  package init(_ history: FollowHistory) {
    let ranker = Ranker.trained(on: Self.examples(history))
    self.init(graph: FollowGraph(history), authors: AuthorModel(history), ranker: ranker)
  }

  /// Goes back to the time before the newest tenth of the follows, and notes which candidates of that time were chosen.
  /// Every user counts the same, so one who follows thousands does not decide the weights.
  private static func examples(_ history: FollowHistory) -> [Ranker.Example] {
    let later = history.follows.suffix(history.follows.count / 10)
    let choices = Dictionary(grouping: later) { $0.user }
    guard let first = later.first, choices.count >= fewestExamples else { return [] }
    let earlier = history.before(first.moment)
    let ranking = PeopleRanking(graph: FollowGraph(earlier), authors: AuthorModel(earlier))
    let users = choices.keys.sorted()
    let count = min(mostExamples, users.count)
    let sample = (0..<count).map { users[$0 * users.count / count] }
    return zip(sample, earlier.seekers(sample)).compactMap { user, seeker in
      let wanted = Set(choices[user, default: []].map { $0.target })
      let candidates = ranking.candidates(for: seeker)
      let chosen = candidates.indices.filter { wanted.contains(candidates[$0].person) }
      if chosen.isEmpty { return nil }
      return Ranker.Example(candidates: candidates.map { $0.features }, chosen: chosen, weight: 1 / Float(wanted.count))
    }
  }
}
