import EventLoop
import Sinks
import Social

/// What the gateway must know before it writes an event. It comes from the timeline's results, and from recent events,
/// which these may not have yet. It runs on the loop's thread.
final class KnownFacts: @unchecked Sendable {
  private struct Stored: Sendable {
    var progress: [PartitionName: SocialReader.Progress]
    var gone: Set<UserID>
    var shares: ShareFilter
  }

  private static let recentCount = 20_000

  private let loop: EventLoop
  /// A reader of its own, so that writes wait for no long query.
  private let reader: SocialReader
  private(set) var gone = DeletedAccounts()
  /// All shares, so that only a reaction to one needs a look-up.
  private(set) var shares = ShareFilter()
  /// The posts of the last shares that any gateway has accepted, in two generations.
  private var shared: [PostID: PostID] = [:]
  private var sharedBefore: [PostID: PostID] = [:]

  private var starts: [PartitionName: Int64] = [:]
  /// How far the results were at the last load.
  private var loaded: [PartitionName: SocialReader.Progress]?
  private var isLoading = false

  init(_ loop: EventLoop, _ results: ResultPlace) {
    self.loop = loop
    reader = SocialReader(results)
    load()
  }

  /// Reads the results at the start, and again when they have reached the records that the gateway reads itself. Call it
  /// regularly, because they may be unreadable or behind.
  func load() {
    guard !isLoading, loaded.map({ Self.reach($0, starts) }) != true else { return }
    isLoading = true
    loop.offload { [reader, starts, isFirst = loaded == nil] () -> Stored? in
      guard let progress = try? reader.progress(of: .timeline), isFirst || Self.reach(progress, starts) else {
        return nil
      }
      // This takes long, and writes must not wait for it.
      let own = SocialReader(reader.place)
      return try? Stored(
        progress: progress, gone: own.allGone(), shares: own.reduceShares(into: ShareFilter()) { $0.insert($1) })
    } then: { [self] stored in
      isLoading = false
      guard let stored else { return }
      loaded = stored.progress
      gone.add(stored: stored.gone)
      shares.formUnion(stored.shares)
    }
  }

  private static func reach(_ progress: [PartitionName: SocialReader.Progress], _ offsets: [PartitionName: Int64])
    -> Bool
  {
    offsets.allSatisfy { name, offset in (progress[name]?.next ?? 0) >= offset }
  }

  /// The gateway reads a partition from this offset on.
  func began(_ name: PartitionName, at offset: Int64) {
    guard name.topic == .userActions else { return }
    starts[name] = offset
    gone.began(name.partition, at: offset)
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
    shares.insert(share)
  }

  /// Finds the posts that references stand for. `done` also learns whether the results could be read.
  func findOriginals(_ references: Set<PostReference>, then done: @escaping ([PostReference: PostID], Bool) -> Void) {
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
