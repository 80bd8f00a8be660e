import Partitions
import Primitives
import Settings
import Wire

/// Finds, creates and closes the fetch sessions that the broker keeps (KIP-227).
final class FetchSessions {
  @exclusivity(unchecked) private(set) var cache: FetchSessionCache<FetchSession>
  /// `fetch.max.bytes`
  let maxBytes: Int

  /// One session may have more partitions than this, but all sessions together have at most this many for each slot.
  private static let partitionsPerSlot = 200

  init(_ settings: SettingSources, random: RandomSource) {
    let slots = settings.integer(.maxIncrementalFetchSessionCacheSlots)
    maxBytes = settings.integer(.fetchMaxBytes)
    cache = FetchSessionCache(slots: slots, partitionLimit: max(1, slots) * Self.partitionsPerSlot, random: random)
  }

  /// The kind of a Fetch request.
  enum Found {
    /// It names all partitions. `keeps`: the client wants a session for them.
    case full(FetchSession, keeps: Bool)
    /// The next request of a session, which is already updated.
    case incremental(FetchSession)
    case refused(ErrorCode)
  }

  func find(_ request: FetchRequest, version: Int16, isFollower: Bool, at now: Instant) -> Found {
    if version < 7 || request.sessionEpoch <= FetchEpoch.initial {
      // A full request closes the session that it names.
      if request.sessionId != 0 { close(request.sessionId) }
      let keeps = version >= 7 && request.sessionEpoch == FetchEpoch.initial
      return .full(FetchSession(request, version: version, isFollower: isFollower, at: now), keeps: keeps)
    }
    guard let session = cache[request.sessionId] else { return .refused(.fetchSessionIdNotFound) }
    guard session.epoch == request.sessionEpoch else { return .refused(.invalidFetchSessionEpoch) }
    guard session.usesTopicIDs == (version >= 13) else { return .refused(.fetchSessionTopicIdError) }
    // An earlier request of this session may still be waiting, on a connection that broke.
    _ = session.operation?.tryToComplete(isLast: true)
    session.update(request)
    guard !session.partitions.isEmpty else {
      close(session.id)
      return .full(FetchSession(request, version: version, isFollower: isFollower, at: now), keeps: false)
    }
    cache.touch(session.id, size: session.partitions.count, at: now)
    if cache.isOverfull || session.hasImpossibleName {
      // The session has grown. The client must start a new one, which it gets if there is room for all partitions.
      close(session.id)
      return .refused(.fetchSessionIdNotFound)
    }
    session.epoch = FetchEpoch.next(after: session.epoch)
    return .incremental(session)
  }

  /// Keeps the session of a full request if there is room. Returns whether it did.
  func keep(_ session: FetchSession, at now: Instant) -> Bool {
    guard !session.hasImpossibleName,
      let (id, evicted) = cache.insert(
        session, isPrivileged: session.isFollower, size: session.partitions.count, at: now)
    else { return false }
    for old in evicted {
      _ = old.operation?.tryToComplete(isLast: true)
      old.close()
    }
    session.id = id
    session.epoch = FetchEpoch.next(after: FetchEpoch.initial)
    return true
  }

  /// Closes all sessions, because they hold their partitions.
  func release() {
    for session in cache.sessions { session.close() }
    cache = FetchSessionCache(slots: 0, random: RandomSource(seed: 0))
  }

  private func close(_ id: Int32) {
    guard let session = cache.remove(id) else { return }
    _ = session.operation?.tryToComplete(isLast: true)
    session.close()
  }
}
