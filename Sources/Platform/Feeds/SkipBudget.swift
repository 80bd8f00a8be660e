/// How many hidden entries a request may skip.
enum SkipBudget {
  /// For a list whose entries do not depend on what hidden texts say.
  static let fixed: Int = 20_000

  /// For an inbox. With a known limit, a user could plant mentions up to it, and learn whether a private post adds one
  /// more. With this one, a further entry changes the chance of reaching it by at most 1 in 25,000.
  static func random() -> Int { 50_000 + Int.random(in: 0..<25_000) + Int.random(in: 0..<25_000) }
}
