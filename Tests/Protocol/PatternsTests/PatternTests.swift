import Patterns
import Testing

private func matches(_ expression: String, _ text: String) throws -> Bool {
  try !Pattern(expression).filter([text]) { $0 }.isEmpty
}

/// An expression, texts that it matches, and texts that it does not.
private let cases: [(String, [String], [String])] = [
  ("posts", ["posts"], ["post", "posts2", "my-posts", ""]), ("", [""], ["a"]),
  ("(^a.*)|(^b$)", ["a", "abc", "b"], ["bc", "ca"]), ("a|b|", ["a", "b", ""], ["ab"]),
  ("a+?b*c?", ["a", "aabbc"], ["b", "acc"]), ("(ab){2,3}", ["abab", "ababab"], ["ab", "abababab"]),
  ("a{2}b{1,}c{0}", ["aab", "aabbb"], ["aa", "aabc"]), ("a{,2}{x", ["a{,2}{x"], ["a"]), ("(a*)*", ["", "aaa"], ["b"]),
  ("[a-c_-]+", ["a_-c"], ["d"]), ("[]a]", ["]", "a"], ["b"]), ("[^a\\d]", ["b", "\n"], ["a", "7"]),
  ("[[:upper:][:^alnum:]]", ["A", "."], ["a", "1"]), (#"\w+\.\D\s\S"#, ["a_1.x y"], ["a.1 y", "ax. y"]),
  ("(?i)[a-c]é(?-i)x", ["BÉx"], ["BÉX"]), ("(?i:a)b", ["Ab"], ["AB"]), ("(?i)[^a]", ["b"], ["A"]),
  (".", ["😀"], ["\n", "e\u{301}"]), ("(?s).", ["\n"], []), ("(?m)a$\n^b", ["a\nb"], []), ("a$\n", [], ["a\n"]),
  (#"\Aa\b-\Bb?\z"#, ["a-"], ["a-b"]), (#"\Q.*\E+"#, [".*", ".**"], ["a"]), (#"\x41\x{1F600}\101\t"#, ["A😀A\t"], []),
  (#"\p{Lu}\pL\PL\p{^N}"#, ["Éa1x"], ["éa1x", "Éaax", "Éa11"]), ("(?P<one>a)(?<two>b)(?:c)", ["abc"], []),
  (#"\p{Greek}+"#, ["αβ"], ["ab"]), ("a\0b", ["a\0b"], ["a"]),
]

@Test(arguments: cases) func onlyWholeTextsMatch(_ expression: String, _ good: [String], _ bad: [String]) throws {
  #expect(try Pattern(expression).filter(good + bad) { $0 } == good)
}

@Test(arguments: [
  "(", "a)", "[a", "[b-a]", "*a", "a**", "a*+", "a{2}{3}", "a{3,2}", "a{1001}",
  "\\", "(a)\\1", "\\y", "(?=a)", "(?<!a)b", "(?x)", "[[:nothing:]]", "\\p{Nothing}", "\\p", "\\xZZ",
  "((){1000}){1000}", String(repeating: "(", count: 5000), String(repeating: "a", count: 10_001),
])
func invalidAndOversizedExpressionsAreRefused(_ expression: String) {
  #expect(throws: Pattern.Problem.self) { try Pattern(expression) }
}

/// A matcher that goes back would need 2^1000 steps.
@Test func workIsLinearAndBounded() throws {
  let (pattern, text) = (try Pattern("(a+)+b"), String(repeating: "a", count: 1000))
  #expect(try pattern.filter([text]) { $0 }.isEmpty)
  #expect(throws: Pattern.Problem.self) { try pattern.filter([text], limit: .zero) { $0 } }
  let large = try Pattern(String(repeating: "[ab]{0,1000}c?", count: 5))
  #expect(throws: Pattern.Problem.self) { try large.filter([String(repeating: "a", count: 30_000)]) { $0 } }
}
