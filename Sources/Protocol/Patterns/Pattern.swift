import CRE2

/// A regular expression of RE2, as clients send them for topics and transactional ids.
///
/// RE2 never goes back in the text, so the work is at most the text's length times the expression's size.
package final class Pattern: @unchecked Sendable {
  /// Why an expression is refused.
  package struct Problem: Error, Equatable {
    package let reason: String
  }

  /// The most characters of an expression.
  package static let longest = 10_000
  /// For the program and its cache of states. It also limits the time of compiling.
  private static let memoryBytes: Int64 = 2 << 20
  /// The most steps that one text may take, because a match cannot be interrupted.
  private static let mostSteps = 100_000_000

  private let compiled: OpaquePointer

  package init(_ expression: String) throws(Problem) {
    guard expression.unicodeScalars.count <= Self.longest else {
      throw Problem(reason: "it has more than \(Self.longest) characters")
    }
    // Kafka accepts `(?<name>…)`. The RE2 of Debian 12 knows only `(?P<name>…)`.
    compiled = try Self.compile(expression).flatMapError { problem in
      guard expression.contains("(?<") else { return .failure(problem) }
      return Self.compile(expression.replacing("(?<", with: "(?P<")).mapError { _ in problem }
    }.get()
  }

  deinit { cre2_free(compiled) }

  private static func compile(_ expression: String) -> Result<OpaquePointer, Problem> {
    let compiled = cre2_compile(expression, expression.utf8.count, memoryBytes)
    guard let error = cre2_error(compiled) else { return .success(compiled) }
    defer { cre2_free(compiled) }
    // The message repeats the expression, which may be long.
    return .failure(Problem(reason: String(String(cString: error).unicodeScalars.prefix(200))))
  }

  /// The items whose whole text matches. Throws if that takes more CPU time than `limit`.
  package func filter<Item>(
    _ items: [Item], limit: Duration = .seconds(1), by text: (Item) -> String
  ) throws(Problem) -> [Item] {
    let start = cre2_thread_nanoseconds()
    var matching: [Item] = []
    for item in items {
      let name = text(item)
      let spent = Duration.nanoseconds(cre2_thread_nanoseconds() - start)
      guard spent < limit, name.utf8.count * cre2_size(compiled) <= Self.mostSteps else {
        throw Problem(reason: "it takes too long to match; simplify it")
      }
      if cre2_matches_whole(compiled, name, name.utf8.count) { matching.append(item) }
    }
    return matching
  }
}
