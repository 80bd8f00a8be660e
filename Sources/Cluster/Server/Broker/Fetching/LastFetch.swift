import Primitives

/// The partitions of a connection's last Fetch without a session. librdkafka has no sessions, and names all its partitions
/// in each request. With these, a partition without changes costs only its row.
final class LastFetch {
  /// Counts the partitions of all connections.
  final class Room {
    fileprivate var left = 200_000
  }

  let session: FetchSession
  private let room: Room
  private let count: Int
  /// The next request is not answered before this moment, unless its own time is up earlier.
  ///
  /// Client and broker both code a row for each partition, however few have records. Without a rest, a trickle of
  /// records over hundreds of partitions would keep both busy with nothing else.
  private(set) var restsUntil = Instant.zero

  /// Nil if there is no room, or if keeping it would gain nothing.
  init?(_ session: FetchSession, in room: Room) {
    count = session.partitions.count
    guard count >= 16, count <= min(room.left, FetchHandler.manyPartitions), !session.hasImpossibleName else {
      return nil
    }
    (self.session, self.room) = (session, room)
    room.left -= count
  }

  /// A response with so many bytes of records was sent. Only few records cause a rest, and only many partitions.
  func answered(bytes: Int, at now: Instant) {
    guard count >= 100, bytes > 0, bytes < count * 100 else { return }
    restsUntil = now + min(.milliseconds(10), .microseconds(20) * Int64(count))
  }

  deinit {
    session.close()
    room.left += count
  }
}
