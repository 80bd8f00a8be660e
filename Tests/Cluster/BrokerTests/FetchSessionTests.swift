import Broker
import Partitions
import Primitives
import Testing

/// Which sessions are kept and which are evicted (KIP-227), with the rules of Kafka's FetchSessionCache.
@Suite struct FetchSessionCaching {
  private final class Session {}

  private struct Cache {
    var cache: FetchSessionCache<Session>
    var now = Instant.zero + .seconds(1000)

    init(slots: Int, partitionLimit: Int = .max) {
      cache = FetchSessionCache(slots: slots, partitionLimit: partitionLimit, random: RandomSource(seed: 1))
    }

    mutating func insert(size: Int, isFollower: Bool = false) -> Int32? {
      cache.insert(Session(), isPrivileged: isFollower, size: size, at: now)?.id
    }
    mutating func pass(seconds: Int64) { now = now + .seconds(seconds) }
    func has(_ id: Int32?) -> Bool { id.map { cache[$0] != nil } ?? false }
  }

  @Test func idsArePositiveAndDiffer() {
    var caching = Cache(slots: 100)
    let ids = (0..<100).compactMap { _ in caching.insert(size: 1) }
    #expect(Set(ids).count == 100 && ids.allSatisfy { $0 > 0 })
    #expect(caching.cache.partitionCount == 100)
  }

  /// A consumer's session never evicts a young one, however many partitions it has.
  @Test func youngSessionsAreNotPushedOutByConsumers() {
    var caching = Cache(slots: 2)
    let first = caching.insert(size: 1)
    _ = caching.insert(size: 1)
    #expect(caching.insert(size: 1000) == nil)
    caching.pass(seconds: 119)
    #expect(caching.insert(size: 1000) == nil)
    #expect(caching.has(first) && caching.cache.evictions == 0)
  }

  /// A session that was not used for two minutes can be evicted by any other, even if it is a follower's.
  @Test func staleSessionsMakeRoom() {
    var caching = Cache(slots: 2)
    let follower = caching.insert(size: 500, isFollower: true)
    let consumer = caching.insert(size: 1)
    caching.pass(seconds: 100)
    if let consumer { caching.cache.touch(consumer, size: 1, at: caching.now) }
    caching.pass(seconds: 21)
    #expect(caching.insert(size: 1) != nil)
    #expect(!caching.has(follower) && caching.has(consumer))
  }

  /// A follower's session evicts a consumer's at any age, the smallest first, but never another follower's.
  @Test func followersPushOutConsumers() {
    var caching = Cache(slots: 3)
    let large = caching.insert(size: 10)
    let small = caching.insert(size: 2)
    let follower = caching.insert(size: 1, isFollower: true)
    #expect(caching.insert(size: 1, isFollower: true) != nil)
    #expect(caching.has(large) && !caching.has(small) && caching.has(follower))
    #expect(caching.insert(size: 1, isFollower: true) != nil)
    #expect(!caching.has(large))
    #expect(caching.insert(size: 100, isFollower: true) == nil, "only young followers are left")
  }

  /// A session in use that is older than two minutes is evicted only for one with more partitions.
  @Test func moreAreWorthMore() {
    var caching = Cache(slots: 2)
    let ids = [caching.insert(size: 5), caching.insert(size: 7)].compactMap { $0 }
    for _ in 0..<3 {
      caching.pass(seconds: 50)
      for (id, size) in zip(ids, [5, 7]) { caching.cache.touch(id, size: size, at: caching.now) }
    }
    #expect(caching.insert(size: 5) == nil)
    #expect(caching.insert(size: 6) != nil)
    #expect(!caching.has(ids[0]) && caching.has(ids[1]))
  }

  /// The number of partitions of all sessions together is limited, too.
  @Test func partitionsAreLimitedToo() {
    var caching = Cache(slots: 100, partitionLimit: 1000)
    let large = caching.insert(size: 600)
    let small = caching.insert(size: 100)
    #expect(caching.insert(size: 400) == nil, "a consumer evicts no session in use")
    #expect(caching.insert(size: 1001, isFollower: true) == nil && caching.has(large))
    let follower = caching.insert(size: 400, isFollower: true)
    #expect(caching.has(follower) && !caching.has(large) && caching.has(small))
    #expect(caching.cache.partitionCount == 500 && caching.cache.evictions == 1)
    caching.cache.touch(follower ?? 0, size: 950, at: caching.now)
    #expect(caching.cache.isOverfull)
    caching.pass(seconds: 121)
    #expect(caching.insert(size: 900) != nil && !caching.has(follower) && caching.has(small))
  }

  @Test func epochsWrapToOne() {
    #expect(FetchEpoch.next(after: FetchEpoch.initial) == 1)
    #expect(FetchEpoch.next(after: .max) == 1)
    #expect(FetchEpoch.next(after: FetchEpoch.final) == FetchEpoch.final)
  }
}
