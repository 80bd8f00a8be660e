import CommitLog
import Machine
import Primitives

/// Loads old records into the system's cache on other threads, so that the data loop never waits for the disk.
///
/// It does not know what the cache holds. It believes that a piece is there for some seconds after it was loaded, and
/// loading one that is still there costs little. What had to come from the disk leaves the cache again soon after a
/// reader has passed it. So old records use the same memory again and again, and do not push new ones out.
final class DiskReader {
  private enum State {
    case waiting([() -> Void])
    /// `isBorrowed`: it came from the disk, and no reader has passed it yet.
    case loaded(until: Instant, isBorrowed: Bool)
  }

  private let loop: any Loop
  private var pieces: [LogPiece: State] = [:]
  /// Pieces that somebody waits for, and pieces that are only read ahead.
  private var (needed, ahead): (ArraySlice<LogPiece>, ArraySlice<LogPiece>) = ([], [])
  /// Pieces from the disk that a reader has passed, the oldest first.
  private var passed: ArraySlice<LogPiece> = []
  private var running = 0
  private var lastPortion = Instant.zero
  private var lastWritten = (bytes: 0, seenAt: Instant.zero)
  /// No old records are sent before this time.
  private(set) var restsUntil = Instant.zero

  /// Syncs need the other threads.
  private static let threads = 2
  private static let mostAhead = 64
  /// So many passed pieces stay in the cache, for a second reader just behind the first.
  private static let mostPassed = 16
  private static let lifetime = TimeSpan.seconds(3)

  init(_ loop: any Loop) { self.loop = loop }

  /// How many old bytes the next response may take. Writers wait while the loop copies them. So a reader that comes back
  /// at once gets little each time, and one with a long round trip gets much: 200 bytes for each microsecond.
  /// A rest does not count, or each portion would make the next one larger. What was `written` meanwhile comes on top, so
  /// that a reader gains on the fastest writers.
  func portion(written: Int) -> Int {
    let waited = Int((loop.wokenAt - max(lastPortion, restsUntil)).nanoseconds / 1000)
    return min(min(max(2500, waited), 20_000) * 200 + written - lastWritten.bytes, 4_000_000)
  }

  /// While records are `written`, their writers get most of the loop's time. The millisecond is for the reader, which may
  /// need the same processors.
  func notePortion(since began: Instant, written: Int) {
    lastPortion = loop.now
    if written != lastWritten.bytes { lastWritten = (written, lastPortion) }
    guard lastPortion < lastWritten.seenAt + .milliseconds(10) else { return }
    restsUntil = lastPortion + min((lastPortion - began) * 3 + .milliseconds(1), .milliseconds(20))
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

  /// A reader no longer needs these pieces. True if one of them had come from the disk.
  func pass(_ done: [LogPiece]) -> Bool {
    let before = passed.count
    for piece in done {
      guard case .loaded(let until, isBorrowed: true) = pieces[piece] else { continue }
      pieces[piece] = .loaded(until: until, isBorrowed: false)
      passed.append(piece)
    }
    return passed.count > before
  }

  /// The piece whose memory the next load can use.
  private func takeSpare() -> LogPiece? {
    guard passed.count > Self.mostPassed, let piece = passed.popFirst() else { return nil }
    if case .waiting = pieces[piece] { return nil }
    pieces[piece] = nil
    return piece
  }

  private func isLoaded(_ piece: LogPiece) -> Bool {
    if case .loaded(let until, _) = pieces[piece] { loop.wokenAt < until } else { false }
  }

  private func work() {
    while running < Self.threads, let piece = needed.popFirst() ?? ahead.popFirst() {
      running += 1
      let spare = takeSpare()
      loop.offload {
        spare?.unload()
        return piece.load()
      } then: { [weak self] isBorrowed in
        guard let self else { return }
        self.running -= 1
        let state = State.loaded(until: self.loop.now + Self.lifetime, isBorrowed: isBorrowed)
        let before = self.pieces.updateValue(state, forKey: piece)
        self.work()
        if case .waiting(let waiters) = before { for done in waiters { done() } }
      }
    }
  }

  /// Call it regularly.
  func forgetOldPieces(at now: Instant) {
    guard !pieces.isEmpty else { return }
    pieces = pieces.filter { if case .loaded(let until, _) = $0.value { now < until } else { true } }
  }

  /// Forgets who waits, because they hold their connections.
  func release() { (pieces, needed, ahead) = ([:], [], []) }
}
