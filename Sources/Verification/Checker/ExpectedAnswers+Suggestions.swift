/// People to follow. Their order is a matter of quality, so only who is offered, and why, is checked.
extension ExpectedAnswers {
  /// Whether the viewer may be offered a user.
  public func maySuggest(_ name: String) -> Bool {
    let user = Self.user(name)
    if user == viewer || hides(user) || isAbsent(user) || isLocked(user) { return false }
    if isFollowing("\(viewer)", name) { return false }
    let rejections = ["unfollow", "report", "dismiss_suggestion"]
    return !logs.flatMap(\.living).contains { $0.user == viewer && $0.other == user && rejections.contains($0.type) }
  }

  /// The authors whom a list with room for everybody must have. A removed follower may be missing.
  public var authorsToSuggest: [String] {
    let removals = logs.flatMap(\.living).filter { $0.user == viewer && $0.type == "remove_follower" }
    let posts = lasting.filter { post in post.type == "post" && !removals.contains { $0.other == post.user } }
    return Set(posts.map(\.user.description)).filter(maySuggest).sorted()
  }

  /// Whether a follow is in force, and the viewer may know of it.
  public func mayTell(that follower: String, follows target: String) -> Bool {
    let guest = Self.user(follower)
    let owner = Self.user(target)
    guard isFollowing(follower, target), reads(guest), guest == viewer || !isAbsent(guest) else { return false }
    return !isLocked(owner) || isAccepted(guest, by: owner)
  }

  private func isFollowing(_ follower: String, _ target: String) -> Bool {
    follows.contains { $0.user == Self.user(follower) && $0.other == Self.user(target) }
  }
}
