import EventLoop
import Sinks
import Social

/// What the gateway must know before it writes an event. It comes from the timeline's results, and from recent events,
/// which these may not have yet. It runs on the loop's thread.
final class KnownFacts: @unchecked Sendable {
  private static let recentCount = 20_000

  private let loop: EventLoop
  /// A reader of its own, so that writes wait for no long query.
  private let reader: SocialReader
  /// Users who have deleted their accounts.
  private(set) var gone: Set<UserID> = []
  private var needsDeletions = true
  /// The posts of the last shares that this gateway has accepted, in two generations.
  private var shared: [PostID: PostID] = [:]
  private var sharedBefore: [PostID: PostID] = [:]

  init(_ loop: EventLoop, _ results: ResultPlace) {
    self.loop = loop
    reader = SocialReader(results)
    loadDeletions()
  }

  /// Call it regularly, because the results may be unreadable at the start.
  func loadDeletions() {
    guard needsDeletions else { return }
    needsDeletions = false
    loop.offload { [reader] in
      try? reader.allGone()
    } then: { [self] in
      needsDeletions = $0 == nil
      gone.formUnion($0 ?? [])
    }
  }

  func noteDeletion(of user: UserID) { gone.insert(user) }

  func noteShare(_ share: PostID, of post: PostID) {
    if shared.count == Self.recentCount { (sharedBefore, shared) = (shared, [:]) }
    shared[share] = post
  }

  /// Finds the posts that references stand for. If the results cannot be read, events are written as they came.
  func findOriginals(_ references: Set<PostReference>, then done: @escaping ([PostReference: PostID]) -> Void) {
    loop.offload { [reader] in
      (try? reader.originals(references)) ?? [:]
    } then: { [self] found in
      var originals = found
      for case .id(let id) in references {
        if let post = shared[id] ?? sharedBefore[id] { originals[.id(id)] = post }
      }
      done(originals)
    }
  }
}
