/// Who may reply in a thread, besides the author of its first post.
public enum Repliers: String, CaseIterable, Sendable {
  case everybody
  /// Those who follow the author.
  case followers
  /// Those whom the author follows.
  case followed
  case nobody
}
