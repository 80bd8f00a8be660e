import Primitives
import Social

/// The rules that are the same for all viewers: which posts and reactions exist at all.
extension Relations {
  /// A block holds in both directions.
  public func isBlocked(between one: UserID, _ other: UserID) -> Bool {
    if flaw("a block holds in one direction") { return holds(one, .block, other) }
    return holds(one, .block, other) || holds(other, .block, one)
  }

  /// A reaction that was made across a block, or to a deleted post, counts for nobody and for ever. Only times decide
  /// this, so the order in which partitions are read does not matter.
  public func counts(_ reaction: Reaction) -> Bool {
    var deletedAt = reaction.post.flatMap(deletion)
    if flaw("a deleted post takes comments") { deletedAt = nil }
    if let deletedAt, deletedAt < reaction.stamp { return false }
    return bonds.isEmpty || !reaction.blocks.contains { held($0, at: reaction.stamp) }
  }

  private func held(_ block: Bond, at stamp: Int64) -> Bool {
    guard let state = bonds[block] else { return false }
    if state.holds, state.stamp < stamp {
      if flaw("a reaction across a block counts") { return false }
      return true
    }
    if flaw("the end of a block frees its reactions") { return false }
    return formerBlocks[block]?.contains { $0.since < stamp && stamp < $0.until } ?? false
  }

  public func isSuspended(_ user: UserID) -> Bool {
    !sanctions.isEmpty && Sanction.all(of: .user(user)).contains { sanctions[$0]?.holds == true }
  }

  /// Whether a post is taken down, or its author is suspended.
  public func withholds(_ post: PostID) -> Bool {
    !sanctions.isEmpty
      && (sanctions[Sanction(.post(post), by: .moderators)]?.holds ?? false || isSuspended(post.author))
  }

  /// Whether a post, comment or share exists for anybody but moderators.
  public func admits(_ post: PostFacts) -> Bool {
    var isSanctioned = post.isSanctioned
    if flaw("a takedown hides nothing") { isSanctioned = post.isSuspended }
    if flaw("a suspension hides no posts") { isSanctioned = post.isTakenDown }
    if isSanctioned || withholds(post.post) || !post.reactions.allSatisfy(counts) { return false }
    guard let parent = post.about, !post.isShare else { return true }
    guard wasInvited(post, below: parent) else { return false }
    return bonds.isEmpty || !keepers(below: parent).contains { hasHidden($0, post) || blocksOut($0, post) }
  }

  // MARK: - Replies

  /// Who has a say about the replies to a post: its author, and the author of the first post of its thread.
  public func keepers(below post: PostID) -> [UserID] {
    if flaw("a thread's author has no say below comments") { return [post.author] }
    return [post.author, threads.top(of: post).author]
  }

  private func hasHidden(_ keeper: UserID, _ reply: PostFacts) -> Bool {
    if flaw("a hidden reply is shown") { return false }
    return bonds[Bond(keeper, .hide, .post(reply.post))]?.holds ?? false
  }

  /// A block takes older replies out while it lasts. Otherwise everybody but the keeper would read them.
  private func blocksOut(_ keeper: UserID, _ reply: PostFacts) -> Bool {
    var isBlockedNow = isBlocked(between: keeper, reply.post.author)
    if flaw("a reply from before a block stays") { isBlockedNow = false }
    if isBlockedNow { return true }
    // The text from before an edit is gone, so an edit across a block takes the reply with it.
    var stamps = [reply.stamp, reply.edited ?? reply.stamp]
    if flaw("an edit crosses a block") { stamps = [reply.stamp] }
    return stamps.contains { !counts(Reaction(reply.post.author, to: .user(keeper), at: $0)) }
  }
}

extension HandleClaim {
  /// Of several claims to one handle, the first in the log wins.
  public static func winner(of claims: [HandleClaim]) -> HandleClaim? {
    let ordered = claims.sorted { ($0.since, $0.user) < ($1.since, $1.user) }
    if flaw("a later claim takes a handle") { return ordered.last }
    return ordered.first
  }
}
