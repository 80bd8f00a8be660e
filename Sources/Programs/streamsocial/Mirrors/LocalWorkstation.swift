import CommandLineTool
import KafkaClient
import Libc
import Primitives
import Takeover

/// This machine's clock, terminal and files, for procedures.
final class LocalWorkstation: Workstation {
  private(set) var saved: DivergedRecords
  private var line = ProgressLine()
  /// The time does not jump when the clock is set.
  private let start = (wall: WallClock.milliseconds, instant: ContinuousClock.now)
  private var loggedAt = WallClock.milliseconds

  init(file: String = "diverged.jsonl") { saved = DivergedRecords(file: file) }

  var now: Int64 { start.wall + Int64((ContinuousClock.now - start.instant) / .milliseconds(1)) }

  func pause(milliseconds: Int64) { usleep(UInt32(clamping: milliseconds * 1000)) }

  /// Without a terminal, it writes a line every ten seconds.
  func show(progress: String) {
    line.show(progress)
    guard !Terminal.errorIsTerminal, now - loggedAt >= 10_000 else { return }
    loggedAt = now
    Terminal.printError(progress)
  }

  func clearProgress() { line.clear() }

  func save(batch: UnsafeRawBufferPointer, of place: TopicPartition, from first: Int64) throws -> Int {
    let before = saved.count
    try saved.add(batch, of: place, from: first)
    return saved.count - before
  }

  func finishSaving() throws { try saved.finish() }
}
