extension ExpectedAnswers {
  // MARK: - Threads

  private func isShown(_ event: CheckedEvent) -> Bool { post(event.id) != nil && shows(event) }

  private func comments(on event: CheckedEvent) -> [CheckedEvent] { written.filter { $0.about == event.post } }

  /// A post's line, or that of its placeholder. Nil if it has neither.
  private func entry(_ event: CheckedEvent) -> String? {
    if isShown(event) { return line(event) }
    let isHidden = [event.user, event.other].contains { hidesReplies(to: $0, around: event) }
    guard event.type == "comment", !isHidden else { return nil }
    return comments(on: event).contains { entry($0) != nil } ? "\(event.id)|placeholder" : nil
  }

  /// The post, and then its comments.
  public func thread(_ id: String) -> [String] {
    guard let first = written.first(where: { $0.id == id }), let line = entry(first) else { return [] }
    return [line] + comments(on: first).compactMap(entry)
  }

  /// The same with the replies below each comment.
  public func wholeThread(_ id: String) -> [String] {
    func branch(_ event: CheckedEvent) -> [String] {
      entry(event).map { [$0] + comments(on: event).reversed().flatMap(branch) } ?? []
    }
    guard let first = written.first(where: { $0.id == id }), let line = entry(first) else { return [] }
    return [line] + comments(on: first).flatMap(branch)
  }

  public func likers(of id: String) -> [String] {
    guard let liked = post(id), shows(liked) else { return [] }
    let likes = bonds.values.filter { $0.type == "like" && $0.about == liked.post && counts($0) && !hides($0.user) }
    return likes.sorted { $0.id > $1.id }.map { "\($0.user)" }
  }

  // MARK: - People

  /// Those of some users whose handle or name begins with a word in lower case, sorted.
  public func people(matching word: String, among users: [String]) -> [String] {
    users.sorted().filter { name in
      let user = Self.user(name)
      return !hides(user) && !isAbsent(user)
        && [handle(of: user), part("name", of: user)].contains { $0.lowercased().hasPrefix(word) }
    }
  }

  /// The time up to which the viewer has read the notifications.
  public var readMark: Int64 {
    lasting.filter { $0.type == "mark_read" && $0.user == viewer }.map { min($0.until ?? $0.stamp, $0.arrival) }.max()
      ?? -1
  }
}
