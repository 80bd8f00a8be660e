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
  private(set) var gone = DeletedAccounts()
  private var needsDeletions = true
  /// The posts of the last shares that any gateway has accepted, in two generations.
  private var shared: [PostID: PostID] = [:]
  private var sharedBefore: [PostID: PostID] = [:]

  init(_ loop: EventLoop, _ results: ResultPlace) {
    self.loop = loop
    reader = SocialReader(results)
    loadDeletions()
  }

  /// Call it regularly, because the results may be unreadable or incomplete at the start.
  func loadDeletions() {
    guard needsDeletions else { return }
    needsDeletions = false
    loop.offload { [reader] in
      let actions = (try? reader.progress(of: .timeline))?.filter { $0.key.topic == .userActions } ?? [:]
      return (actions.first?.value.partitions == Int64(actions.count), try? reader.allGone())
    } then: { [self] isComplete, users in
      needsDeletions = !isComplete || users == nil
      gone.add(stored: users ?? [])
    }
  }

  func began(_ name: PartitionName, at offset: Int64) {
    if name.topic == .userActions { gone.began(name.partition, at: offset) }
  }

  func noteDeletion(of user: UserID, partition: Int32, offset: Int64) {
    gone.add(user, partition: partition, offset: offset)
  }

  /// Asks the results whether these users are really gone. `done` learns whether one of them is not.
  func reviewDeletions(of users: Set<UserID>, then done: @escaping (Bool) -> Void) {
    loop.offload { [reader] in
      (try? reader.living(users)) ?? [:]
    } then: { [self] living in
      gone.review(living: living)
      done(!users.isSubset(of: gone.users))
    }
  }

  func noteShare(_ share: PostID, of post: PostID) {
    if shared.count == Self.recentCount { (sharedBefore, shared) = (shared, [:]) }
    shared[share] = post
  }

  /// Finds the posts that references stand for. `done` also learns whether the results could be read.
  func findOriginals(
    _ references: Set<PostReference>, then done: @escaping ([PostReference: PostID], _ areRead: Bool) -> Void
  ) {
    loop.offload { [reader] in
      try? reader.originals(references)
    } then: { [self] found in
      var originals = found ?? [:]
      for case .id(let id) in references {
        if let post = shared[id] ?? sharedBefore[id] { originals[.id(id)] = post }
      }
      done(originals, found != nil)
    }
  }
}
