/// Shares a loop's time and memory among clients that send large frames.
///
/// Usually a connection reads everything that has arrived. But once a turn has stored `turnBytes` of incomplete frames,
/// the other connections read only `firstBytes` each, which is enough for a small request. A connection with a larger
/// frame then stops reading and waits here. In each turn, a few of them read `shareBytes` each, in the order in which
/// they came.
struct LargeFrameQueue {
  var turnBytes = 4 << 20
  var shareBytes = 256 << 10
  var firstBytes = 16 << 10
  private static let connectionsInTurn = 16

  /// How many bytes this turn has read that could not be handled yet.
  var storedBytes = 0
  private var waiting = TurnQueue<TCPConnection>()

  var isEmpty: Bool { waiting.isEmpty }
  /// Whether connections may read only a part of what has arrived.
  var limitsReading: Bool { storedBytes >= turnBytes || !waiting.isEmpty }

  mutating func append(_ connection: TCPConnection) { waiting.append(connection) }

  /// The connections that may read in the next turn.
  mutating func takeNext() -> [TCPConnection] {
    var next: [TCPConnection] = []
    while next.count < Self.connectionsInTurn, let connection = waiting.next() { next.append(connection) }
    return next
  }
}
