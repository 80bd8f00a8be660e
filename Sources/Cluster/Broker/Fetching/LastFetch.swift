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

  /// Nil if there is no room, or if keeping it would gain nothing.
  init?(_ session: FetchSession, in room: Room) {
    count = session.partitions.count
    guard count >= 16, count <= min(room.left, FetchHandler.manyPartitions), !session.hasImpossibleName else {
      return nil
    }
    (self.session, self.room) = (session, room)
    room.left -= count
  }

  deinit {
    session.close()
    room.left += count
  }
}
