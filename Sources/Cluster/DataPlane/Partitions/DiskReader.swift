import CommitLog
import Machine
import Primitives

/// Loads old records into the system's cache on other threads, so that the data loop never waits for the disk.
///
/// It does not know what the cache holds. It believes that a piece is there for some seconds after it was loaded, and
/// loading one that is still there costs little. What had to come from the disk leaves the cache again soon after a
/// reader has passed it. So old records use the same memory again and again, and do not push new ones out.
///
/// These threads also verify what they read ahead. The loop then sends it without touching its bytes.
final class DiskReader {
  private enum State {
    case waiting([() -> Void], PieceCheck?)
    /// `isBorrowed`: it came from the disk, and no reader has passed it yet.
    case loaded(until: Instant, isBorrowed: Bool, PieceCheck.Passed?)
  }

  private let loop: any Loop
  private var pieces: [LogPiece: State] = [:]
  /// Pieces that somebody waits for, and pieces that are only read ahead.
  private var (needed, ahead): (ArraySlice<LogPiece>, ArraySlice<LogPiece>) = ([], [])
  /// Pieces from the disk that a reader has passed, the oldest first.
  private var passed: ArraySlice<LogPiece> = []
  private var running = 0

  /// Syncs need the other threads.
  private static let threads = 2
  private static let mostAhead = 64
  /// So many passed pieces stay in the cache, for a second reader just behind the first.
  private static let mostPassed = 8
  private static let lifetime = TimeSpan.seconds(3)

  init(_ loop: any Loop) { self.loop = loop }

  /// Loads those of the pieces that are not there. Returns their number, and calls `done` once for each of them.
  func load(_ wanted: [LogPiece], then done: @escaping () -> Void) -> Int {
    let missing = wanted.filter { !isLoaded($0) }
    for piece in missing {
      if case .waiting(let others, let check) = pieces[piece] {
        pieces[piece] = .waiting(others + [done], check)
        if let index = ahead.firstIndex(of: piece) { needed.append(ahead.remove(at: index)) }
      } else {
        pieces[piece] = .waiting([done], nil)
        needed.append(piece)
      }
    }
    work()
    return missing.count
  }

  /// Adds only one piece at a time, or a new reader of many partitions would occupy disk and processors all at once.
  func readAhead(_ wanted: [LogPiece], check: (LogPiece) -> PieceCheck?) {
    guard ahead.count < Self.mostAhead, let piece = wanted.first(where: { pieces[$0] == nil }) else { return }
    pieces[piece] = .waiting([], check(piece))
    ahead.append(piece)
    work()
  }

  /// If all batches of a large slice were just verified, an offset above theirs. Small ones are cheaper to copy.
  func verifiedBound(of slice: LogSlice, in log: PartitionLog) -> Offset? {
    guard slice.length >= 64 << 10, !pieces.isEmpty else { return nil }
    return log.verifiedBound(of: slice) {
      if case .loaded(let until, _, let verified) = pieces[$0], loop.wokenAt < until { verified } else { nil }
    }
  }

  /// A reader no longer needs these pieces. True if one of them had come from the disk.
  func pass(_ done: [LogPiece]) -> Bool {
    let before = passed.count
    for piece in done {
      guard case .loaded(let until, isBorrowed: true, let verified) = pieces[piece] else { continue }
      pieces[piece] = .loaded(until: until, isBorrowed: false, verified)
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
    if case .loaded(let until, _, _) = pieces[piece] { loop.wokenAt < until } else { false }
  }

  private func work() {
    while running < Self.threads, let piece = needed.popFirst() ?? ahead.popFirst() {
      running += 1
      let spare = takeSpare()
      let check: PieceCheck? = if case .waiting(_, let check) = pieces[piece] { check } else { nil }
      loop.offload {
        spare?.unload()
        return (piece.load(), check?.perform())
      } then: { [weak self] isBorrowed, verified in
        guard let self else { return }
        self.running -= 1
        let state = State.loaded(until: self.loop.now + Self.lifetime, isBorrowed: isBorrowed, verified)
        let before = self.pieces.updateValue(state, forKey: piece)
        self.work()
        if case .waiting(let waiters, _) = before { for done in waiters { done() } }
      }
    }
  }

  /// Call it regularly.
  func forgetOldPieces(at now: Instant) {
    guard !pieces.isEmpty else { return }
    pieces = pieces.filter { if case .loaded(let until, _, _) = $0.value { now < until } else { true } }
  }

  /// Forgets who waits, because they hold their connections.
  func release() { (pieces, needed, ahead) = ([:], [], []) }
}
