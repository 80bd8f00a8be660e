import Libc

/// The public follows at the time of a training, in flat arrays. A follow links two people in both directions.
package struct FollowGraph: Sendable {
  /// What the ranker knows about a person, whoever asks. All but `posts` are logarithms.
  struct Standing: Sendable, BitwiseCopyable {
    var followers: Float
    /// The followers that the newest twentieth of all follows has brought.
    var gained: Float
    /// The person's own follows in that twentieth.
    var made: Float
    /// The share of all follows that came after the person's last link.
    var idle: Float
    /// 1 for somebody who has posted lately.
    var posts: Float
  }

  /// Who follows whom on a link from a person to a neighbour.
  enum Direction: UInt8, BitwiseCopyable {
    case outward, inward, mutual
  }

  /// Where each person's links begin, and where the last ones end.
  var starts: [Int32] = [0]
  /// Each person's neighbours, the newest first.
  var links: [Int32] = []
  var directions: [Direction] = []
  var standings: [Standing] = []
  /// The people who are offered to everybody, the most popular and active first.
  var prominent: [Int32] = []

  func links(of person: Int32) -> Range<Int> { Int(starts[Int(person)])..<Int(starts[Int(person) + 1]) }
}

extension FollowGraph {
  private static let prominentCount = 2000

  package init(_ history: FollowHistory) {
    self.init()
    link(history)
    standings = Self.standings(history)
    let scores: [Float] = standings.map { $0.followers / 2 + $0.gained + $0.made / 2 + $0.posts }
    prominent = scores.placesOfLargest(Self.prominentCount).map(Int32.init)
  }

  private mutating func link(_ history: FollowHistory) {
    var neighbours = [[(person: Int32, direction: Direction)]](repeating: [], count: history.count)
    for follow in history.follows.reversed() {
      neighbours[Int(follow.user)].append((follow.target, .outward))
      neighbours[Int(follow.target)].append((follow.user, .inward))
    }
    // Two people who follow each other have one link.
    var lastLink = [Int](repeating: -1, count: history.count)
    for list in neighbours {
      let start = links.count
      for neighbour in list {
        let person = Int(neighbour.person)
        if lastLink[person] < start {
          lastLink[person] = links.count
          links.append(neighbour.person)
          directions.append(neighbour.direction)
        } else {
          directions[lastLink[person]] = .mutual
        }
      }
      starts.append(Int32(links.count))
    }
  }

  private static func standings(_ history: FollowHistory) -> [Standing] {
    var followers = [Float](repeating: 0, count: history.count)
    var gained = followers
    var made = followers
    var age = [Float](repeating: 1, count: history.count)
    let total = history.follows.count
    for (place, follow) in history.follows.enumerated() {
      followers[Int(follow.target)] += 1
      age[Int(follow.user)] = Float(total - place) / Float(total)
      age[Int(follow.target)] = age[Int(follow.user)]
    }
    for follow in history.follows.suffix(total / 20) {
      gained[Int(follow.target)] += 1
      made[Int(follow.user)] += 1
    }
    return (0..<history.count).map { person in
      Standing(
        followers: logf(followers[person] + 0.1), gained: log1pf(gained[person]), made: log1pf(made[person]),
        idle: logf(age[person] + 0.005), posts: history.posting[Int32(person)]?.contains(history.now) == true ? 1 : 0)
    }
  }
}

extension [Float] {
  /// The places of the largest values above 0, the largest first. Values within about 3 % of each other count as equal,
  /// and keep their order. That allows a counting sort, which is several times as fast as a comparing one.
  func placesOfLargest(_ wanted: Int) -> [Int] {
    let classCount = 1280
    let ceiling = Int(Float(256).bitPattern >> 18)
    func sizeClass(_ value: Float) -> Int {
      Swift.min(Swift.max(0, ceiling - Int(value.bitPattern >> 18)), classCount - 1)
    }
    var next = [Int](repeating: 0, count: classCount + 1)
    for value in self where value > 0 { next[sizeClass(value) + 1] += 1 }
    for index in 1...classCount { next[index] += next[index - 1] }
    var places = [Int](repeating: 0, count: Swift.min(wanted, next[classCount]))
    for place in indices where self[place] > 0 {
      let index = sizeClass(self[place])
      if next[index] < places.count { places[next[index]] = place }
      next[index] += 1
    }
    return places
  }
}
