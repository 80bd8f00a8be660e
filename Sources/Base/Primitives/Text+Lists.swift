extension Text {
  /// The first `limit` items. If there are others, a last item such as "and 7 more" follows, with `hint` appended.
  package static func abridged(_ items: [String], limit: Int, hint: String = "") -> [String] {
    guard items.count > limit else { return items }
    return Array(items.prefix(limit)) + [andMore(items.count - limit) + hint]
  }

  /// The first `limit` items in one phrase: "a, b, c and 7 more".
  package static func list(_ items: [String], limit: Int, separator: String = ", ") -> String {
    let shown = items.prefix(limit).joined(separator: separator)
    return items.count > limit ? "\(shown) \(andMore(items.count - limit))" : shown
  }

  private static func andMore(_ count: Int) -> String { "and \(count) more" }
}
