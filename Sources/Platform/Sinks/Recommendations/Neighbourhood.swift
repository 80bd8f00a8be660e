/// The people around a seeker, with their personalised PageRank: the chance that a random walk from the seeker ends at
/// them.
///
/// Each step follows at most `linksPerStep` links, those that carry the most. So the work depends neither on the size of
/// the graph nor on anybody's followers.
package struct Neighbourhood {
  package struct Member {
    var person: Int32
    /// Somebody whom the seeker follows, and who follows this person.
    var friend: Int32?
    /// For a follower of the seeker, 1 divided by the place among the seeker's newest links.
    var follower: Float = 0
    /// The number of common neighbours.
    var common: Float = 0
    /// The same, where a neighbour with few links counts more.
    var rare: Float = 0
    /// The same, where newer links count more.
    var recent: Float = 0
    /// The chance to be here after three steps.
    var third: Float = 0
    var rank: Float = 0
    /// The chance to be here after the present step.
    fileprivate var chance: Float = 0
  }

  /// Somebody one step from the seeker.
  private struct Friend {
    var person: Int32
    var links: Range<Int>
    /// A weight for the age of the seeker's link.
    var recency: Float
    var isFollowed: Bool
  }

  static let linksPerStep = 3000
  /// The chance that the walk takes another step.
  private static let persistence: Float = 0.7
  /// There is room for everybody whom the steps and the other sources of candidates can bring.
  private static let slotBits: UInt32 = 14

  package private(set) var members: [Member] = []
  /// A hash table of places in `members`. A `Dictionary` would take most of a request's time.
  private var slots = [Int16](repeating: -1, count: 1 << Int(slotBits))

  package init(of seeker: Seeker, in graph: FollowGraph) {
    members.reserveCapacity(2048)
    let friends = stepToFriends(of: seeker, graph)
    endStep(weight: 1)
    stepFromFriends(friends, graph)
    var weight = Self.persistence
    for step in 3...4 {
      // A walk that has returned would only repeat the first steps, with links that may be outdated.
      if let person = seeker.person { members[place(of: person)].chance = 0 }
      stepOn(from: endStep(weight: weight), links: step == 3 ? Self.linksPerStep : Self.linksPerStep / 4, graph)
      weight *= Self.persistence
      if step == 3 {
        for place in members.indices { members[place].third = members[place].chance }
      }
    }
    endStep(weight: weight)
  }

  /// The place of a person in `members`, who is added if needed.
  @inline(__always) mutating func place(of person: Int32) -> Int {
    let slot = slot(of: person)
    if slots[slot] < 0 {
      slots[slot] = Int16(members.count)
      members.append(Member(person: person))
    }
    return Int(slots[slot])
  }

  @inline(__always) private func slot(of person: Int32) -> Int {
    var slot = Int((UInt32(truncatingIfNeeded: person) &* 2_654_435_769) >> (32 - Self.slotBits))
    while slots[slot] >= 0, members[Int(slots[slot])].person != person { slot = (slot + 1) & (slots.count - 1) }
    return slot
  }

  /// Goes to those whom the seeker follows, and to the followers.
  private mutating func stepToFriends(of seeker: Seeker, _ graph: FollowGraph) -> [Friend] {
    var friends: [Friend] = []
    func add(_ person: Int32, after newer: Int, isFollower: Bool) {
      let place = place(of: person)
      if place == friends.count {
        let recency = ItemModel.weight(after: newer)
        friends.append(
          Friend(person: person, links: graph.links(of: person), recency: recency, isFollowed: !isFollower))
      }
      if isFollower { members[place].follower = 1 / Float(1 + newer) }
    }
    for (newer, person) in seeker.following.prefix(Seeker.longestList).enumerated() {
      add(person, after: newer, isFollower: false)
    }
    for (newer, person) in seeker.newFollowers.prefix(Seeker.longestList).enumerated() {
      add(person, after: newer, isFollower: true)
    }
    let links = seeker.person.map(graph.links(of:)) ?? 0..<0
    for (newer, link) in links.prefix(Seeker.longestList).enumerated() where graph.directions[link] != .outward {
      add(graph.links[link], after: newer, isFollower: true)
    }
    for place in members.indices { members[place].chance = 1 / Float(friends.count) }
    return friends
  }

  /// Every friend has an equal part of the links, and leaves what it does not need to the others.
  private mutating func stepFromFriends(_ friends: [Friend], _ graph: FollowGraph) {
    var budget = Self.linksPerStep
    let ordered = friends.sorted { $0.links.count < $1.links.count }
    for (done, friend) in ordered.enumerated() {
      let links = friend.links
      let share = 1 / Float(max(1, links.count))
      for link in links.prefix(budget / (friends.count - done)) {
        let place = place(of: graph.links[link])
        members[place].common += 1
        members[place].rare += share
        members[place].recent += friend.recency * ItemModel.weight(after: link - links.lowerBound)
        members[place].chance += share / Float(friends.count)
        if friend.isFollowed, graph.directions[link] != .inward { members[place].friend = friend.person }
        budget -= 1
      }
    }
  }

  private mutating func stepOn(from chances: [Float], links: Int, _ graph: FollowGraph) {
    var budget = links
    let shares = chances.indices.map { chances[$0] / Float(max(1, graph.links(of: members[$0].person).count)) }
    for source in shares.placesOfLargest(budget) where budget > 0 {
      let links = graph.links(of: members[source].person).prefix(min(budget, Seeker.longestList))
      for link in links { members[place(of: graph.links[link])].chance += shares[source] }
      budget -= links.count
    }
  }

  /// Moves the members' chances into their ranks, and returns them.
  @discardableResult
  private mutating func endStep(weight: Float) -> [Float] {
    let chances = members.map { $0.chance }
    for place in members.indices {
      members[place].rank += (1 - Self.persistence) * weight * chances[place]
      members[place].chance = 0
    }
    return chances
  }
}
