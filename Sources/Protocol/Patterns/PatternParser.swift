/// Reads the syntax of RE2. Groups capture nothing and lazy repetitions equal greedy ones, because only whole matches
/// are asked for.
struct PatternParser {
  typealias Problem = Pattern.Problem

  private(set) var sets: [ScalarSet] = []
  var rest: ArraySlice<Unicode.Scalar>
  /// Those of `i`, `m`, `s` and `U` that are on.
  private var flags: Set<Unicode.Scalar> = []

  private static let deepest = 100
  private static let mostRepetitions = 1000

  init(_ expression: String) { rest = Array(expression.unicodeScalars)[...] }

  mutating func parse() throws(Problem) -> PatternNode {
    let tree = try choice(depth: 0)
    guard rest.isEmpty else { throw problem("this ) has no (") }
    return tree
  }

  func problem(_ what: String) -> Problem { Problem(reason: "\(what), at position \(rest.startIndex)") }

  /// Removes the text if it comes next.
  mutating func skip(_ text: String) -> Bool {
    guard rest.starts(with: text.unicodeScalars) else { return false }
    rest.removeFirst(text.unicodeScalars.count)
    return true
  }

  /// Removes and returns what comes before `end`, and removes that too. Nil if it does not follow soon.
  mutating func word(until end: String) -> String? {
    let word = rest.prefix(100).prefix { $0 != end.unicodeScalars.first }
    guard rest.dropFirst(word.count).starts(with: end.unicodeScalars) else { return nil }
    rest.removeFirst(word.count + end.unicodeScalars.count)
    return String(String.UnicodeScalarView(word))
  }

  private mutating func choice(depth: Int) throws(Problem) -> PatternNode {
    guard depth <= Self.deepest else { throw problem("more than \(Self.deepest) groups are nested") }
    var options: [PatternNode] = []
    repeat { options.append(try sequence(depth: depth)) } while skip("|")
    return options.count == 1 ? options[0] : .choice(options)
  }

  private mutating func sequence(depth: Int) throws(Problem) -> PatternNode {
    var parts: [PatternNode] = []
    while let next = rest.first, next != "|", next != ")" {
      guard let (least, most) = try repetition() else {
        parts += try atoms(depth: depth)
        continue
      }
      guard let last = parts.popLast() else { throw problem("there is nothing to repeat") }
      _ = skip("?")
      guard try repetition() == nil else { throw problem("a repetition is repeated") }
      parts.append(.repetition(last, least: least, most: most))
      // `a*(?i)*` would nest repetitions without any group.
      if case .repetition = last { throw problem("a repetition is repeated") }
    }
    return .sequence(parts)
  }

  /// Nil if none comes next. A `{` without the right form is an ordinary character.
  private mutating func repetition() throws(Problem) -> (least: Int, most: Int?)? {
    if skip("*") { return (0, nil) }
    if skip("+") { return (1, nil) }
    if skip("?") { return (0, 1) }
    let start = rest
    guard skip("{") else { return nil }
    let texts = word(until: "}")?.split(separator: ",", omittingEmptySubsequences: false) ?? []
    guard (1...2).contains(texts.count), !texts[0].isEmpty, texts.joined().utf8.allSatisfy({ (48...57).contains($0) })
    else {
      rest = start
      return nil
    }
    let numbers = texts.map { $0.isEmpty ? nil : Int($0) ?? .max }
    let (least, most) = (numbers[0] ?? 0, numbers[numbers.count - 1])
    guard least <= most ?? least, most ?? least <= Self.mostRepetitions else {
      throw problem("a count must be in order and at most \(Self.mostRepetitions)")
    }
    return (least, most)
  }

  /// One atom, but none for `(?i)` and several for `\Q…\E`.
  private mutating func atoms(depth: Int) throws(Problem) -> [PatternNode] {
    if skip("(") { return try group(depth: depth) }
    if skip("[") {
      let isNegated = skip("^")
      return [one(try classParts(), isNegated: isNegated)]
    }
    if skip(".") { return [one(flags.contains("s") ? [] : [.init(ranges: ["\n"..."\n"])], isNegated: true)] }
    if skip("^") { return [.boundary(flags.contains("m") ? .lineStart : .textStart)] }
    if skip("$") { return [.boundary(flags.contains("m") ? .lineEnd : .textEnd)] }
    if skip("\\A") { return [.boundary(.textStart)] }
    if skip("\\z") { return [.boundary(.textEnd)] }
    if skip("\\b") { return [.boundary(.word)] }
    if skip("\\B") { return [.boundary(.notWord)] }
    if skip("\\Q") {
      var quoted: [PatternNode] = []
      while !skip("\\E"), let scalar = rest.popFirst() { quoted.append(one([.init(ranges: [scalar...scalar])])) }
      return quoted
    }
    if let part = try escapedClass() { return [one([part])] }
    let scalar = try character()
    return [one([.init(ranges: [scalar...scalar])])]
  }

  private mutating func one(_ parts: [ScalarSet.Part], isNegated: Bool = false) -> PatternNode {
    sets.append(ScalarSet(parts, isNegated: isNegated, ignoresCase: flags.contains("i")))
    return .one(sets.count - 1)
  }

  private mutating func group(depth: Int) throws(Problem) -> [PatternNode] {
    let outer = flags
    if skip("?P<") || skip("?<") {
      guard let name = word(until: ">"), !name.isEmpty, name.unicodeScalars.allSatisfy(ScalarSet.word.contains) else {
        throw problem("a group's name is invalid; RE2 has no lookbehind")
      }
    } else if skip("?") {
      var isOn = true
      while let flag = rest.first, "imsU".unicodeScalars.contains(flag) || flag == "-" && isOn {
        rest.removeFirst()
        if flag == "-" { isOn = false } else if isOn { flags.insert(flag) } else { flags.remove(flag) }
      }
      // These flags hold until the end of the enclosing group.
      if skip(")") { return [] }
      guard skip(":") else { throw problem("a flag is unknown; RE2 has no lookahead") }
    }
    let inner = try choice(depth: depth + 1)
    guard skip(")") else { throw problem("a ) is missing") }
    flags = outer
    return [inner]
  }
}
