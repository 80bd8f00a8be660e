/// A regular expression in the syntax of RE2, as clients send them for topics and transactional ids.
///
/// It follows all ways through the expression at once (Thompson's construction) and never goes back in the text. So the
/// work is at most the text's length times the expression's size.
package struct Pattern: Sendable {
  /// Why an expression is refused.
  package struct Problem: Error, Equatable {
    package let reason: String
  }

  /// The most characters of an expression.
  package static let longest = 10_000
  /// The most parts of an expression, when its counted repetitions are written out.
  static let mostParts = 20_000

  private enum Step {
    case take(set: Int)
    case check(Boundary)
    /// Go on with the next step, and also with this one.
    case fork(Int)
    case jump(Int)
    case accept
  }

  private var steps: [Step] = []
  private let sets: [ScalarSet]

  package init(_ expression: String) throws(Problem) {
    guard expression.unicodeScalars.count <= Self.longest else {
      throw Problem(reason: "it has more than \(Self.longest) characters")
    }
    var parser = PatternParser(expression)
    let tree = try parser.parse()
    sets = parser.sets
    var left = Self.mostParts
    try compile(tree, left: &left)
    steps.append(.accept)
  }

  private mutating func compile(_ node: PatternNode, left: inout Int) throws(Problem) {
    left -= 1
    guard left >= 0 else { throw Problem(reason: "it has more than \(Self.mostParts) parts with its repetitions") }
    switch node {
    case .one(let set): steps.append(.take(set: set))
    case .boundary(let boundary): steps.append(.check(boundary))
    case .sequence(let parts): for part in parts { try compile(part, left: &left) }
    case .choice(let options):
      var exits: [Int] = []
      for option in options.dropLast() {
        let fork = reserve()
        try compile(option, left: &left)
        exits.append(reserve())
        steps[fork] = .fork(steps.count)
      }
      for option in options.suffix(1) { try compile(option, left: &left) }
      for exit in exits { steps[exit] = .jump(steps.count) }
    case .repetition(let part, let least, let most):
      for _ in 0..<least { try compile(part, left: &left) }
      var forks: [Int] = []
      for _ in least..<(most ?? least + 1) {
        forks.append(reserve())
        try compile(part, left: &left)
      }
      if most == nil { steps.append(.jump(forks[0])) }
      for fork in forks { steps[fork] = .fork(steps.count) }
    }
  }

  /// The place of a step whose target is not known yet.
  private mutating func reserve() -> Int {
    steps.append(.accept)
    return steps.count - 1
  }

  /// The items whose whole text matches. Throws if that takes more than `work` steps; the default is about a second.
  package func filter<Item>(
    _ items: [Item], work: Int = 100_000_000, by text: (Item) -> String
  ) throws(Problem) -> [Item] {
    var run = Run(visited: steps.map { _ in 0 }, work: work)
    let matching = items.filter { matches(text($0), &run) }
    guard run.work >= 0 else { throw Problem(reason: "it takes too long to match; simplify it") }
    return matching
  }

  /// The memory for matching, which all texts share.
  private struct Run {
    /// The number of the last position at which each step was reached.
    var visited: [Int]
    var work: Int
    var position = 0
    var open: [Int] = []
    var following: [Int] = []
  }

  private func matches(_ text: String, _ run: inout Run) -> Bool {
    var scalars = text.unicodeScalars.makeIterator()
    var before: Unicode.Scalar?
    run.open.removeAll(keepingCapacity: true)
    run.open.append(0)
    while !run.open.isEmpty, run.work >= 0 {
      let next = scalars.next()
      run.position += 1
      while let place = run.open.popLast() {
        guard run.visited[place] != run.position else { continue }
        run.visited[place] = run.position
        run.work -= 1
        switch steps[place] {
        case .take(let set): if let next, sets[set].contains(next, work: &run.work) { run.following.append(place + 1) }
        case .check(let boundary): if boundary.isBetween(before, next) { run.open.append(place + 1) }
        case .fork(let other):
          run.open.append(other)
          run.open.append(place + 1)
        case .jump(let other): run.open.append(other)
        case .accept: if next == nil { return true }
        }
      }
      run.open.append(contentsOf: run.following)
      run.following.removeAll(keepingCapacity: true)
      before = next
    }
    return false
  }
}

indirect enum PatternNode {
  /// One character of the set with this number.
  case one(Int)
  case boundary(Boundary)
  case sequence([PatternNode])
  case choice([PatternNode])
  case repetition(PatternNode, least: Int, most: Int?)
}

/// A condition for the place between two characters.
enum Boundary {
  case textStart, textEnd, lineStart, lineEnd, word, notWord

  func isBetween(_ before: Unicode.Scalar?, _ after: Unicode.Scalar?) -> Bool {
    func isWord(_ scalar: Unicode.Scalar?) -> Bool { scalar.map { ScalarSet.word.contains($0) } ?? false }
    return switch self {
    case .textStart: before == nil
    case .textEnd: after == nil
    case .lineStart: before == nil || before == "\n"
    case .lineEnd: after == nil || after == "\n"
    case .word: isWord(before) != isWord(after)
    case .notWord: isWord(before) == isWord(after)
    }
  }
}
