import CommitLog
import Machine
import Primitives

/// Loads old records into the system's cache on other threads, so that the data loop never waits for the disk.
///
/// It does not know what the cache holds. It believes that a piece is there for some seconds after it was loaded, and
/// loading one that is still there costs little.
final class DiskReader {
  private enum State {
    case waiting([() -> Void])
    case loaded(until: Instant)
  }

  private let loop: any Loop
  private var pieces: [LogPiece: State] = [:]
  /// Pieces that somebody waits for, and pieces that are only read ahead.
  private var (needed, ahead): (ArraySlice<LogPiece>, ArraySlice<LogPiece>) = ([], [])
  private var running = 0
  private var lastPortion = Instant.zero
  private var lastWritten = 0
  /// No old records are sent before this time.
  private(set) var restsUntil = Instant.zero

  /// Syncs need the other threads.
  private static let threads = 2
  private static let mostAhead = 64
  private static let lifetime = TimeSpan.seconds(3)

  init(_ loop: any Loop) { self.loop = loop }

  /// How many old bytes the next response may take. Writers wait while the loop copies them. So a reader that comes back
  /// at once gets little each time, and one with a long round trip gets much: 200 bytes for each microsecond.
  /// A rest does not count, or each portion would make the next one larger.
  var portion: Int {
    Int(min(max(1250, (loop.wokenAt - max(lastPortion, restsUntil)).nanoseconds / 1000), 20_000)) * 200
  }

  /// While records are `written`, their writers get most of the loop's time.
  func notePortion(since began: Instant, written: Int) {
    lastPortion = loop.now
    if written != lastWritten { restsUntil = lastPortion + min((lastPortion - began) * 3, .milliseconds(20)) }
    lastWritten = written
  }

  /// Loads those of the pieces that are not there. Returns their number, and calls `done` once for each of them.
  func load(_ wanted: [LogPiece], then done: @escaping () -> Void) -> Int {
    let missing = wanted.filter { !isLoaded($0) }
    for piece in missing {
      if case .waiting(let others) = pieces[piece] {
        pieces[piece] = .waiting(others + [done])
        if let index = ahead.firstIndex(of: piece) { needed.append(ahead.remove(at: index)) }
      } else {
        pieces[piece] = .waiting([done])
        needed.append(piece)
      }
    }
    work()
    return missing.count
  }

  func readAhead(_ wanted: [LogPiece]) {
    for piece in wanted where pieces[piece] == nil && ahead.count < Self.mostAhead {
      pieces[piece] = .waiting([])
      ahead.append(piece)
    }
    work()
  }

  private func isLoaded(_ piece: LogPiece) -> Bool {
    if case .loaded(let until) = pieces[piece] { loop.wokenAt < until } else { false }
  }

  private func work() {
    while running < Self.threads, let piece = needed.popFirst() ?? ahead.popFirst() {
      running += 1
      loop.offload {
        piece.load()
      } then: { [weak self] in
        guard let self else { return }
        self.running -= 1
        let before = self.pieces.updateValue(.loaded(until: self.loop.now + Self.lifetime), forKey: piece)
        self.work()
        if case .waiting(let waiters) = before { for done in waiters { done() } }
      }
    }
  }

  /// Call it regularly.
  func forgetOldPieces(at now: Instant) {
    guard !pieces.isEmpty else { return }
    pieces = pieces.filter { if case .loaded(let until) = $0.value { now < until } else { true } }
  }

  /// Forgets who waits, because they hold their connections.
  func release() { (pieces, needed, ahead) = ([:], [], []) }
}
