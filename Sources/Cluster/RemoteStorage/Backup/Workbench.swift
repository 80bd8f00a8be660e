import Machine
import Primitives

/// What a command that works on a stopped node needs of its process.
package struct Workbench {
  package var files: any FileSystem
  package var random: RandomSource
  /// Milliseconds since 1970.
  package var now: () -> Int64
  package var sleep: (TimeSpan) -> Void
  /// Gets a line about the progress.
  package var reportProgress: (String) -> Void

  package init(
    files: any FileSystem, random: RandomSource, now: @escaping () -> Int64, sleep: @escaping (TimeSpan) -> Void,
    reportProgress: @escaping (String) -> Void
  ) {
    self.files = files
    self.random = random
    self.now = now
    self.sleep = sleep
    self.reportProgress = reportProgress
  }
}

/// Tells every few seconds how far the work on some pieces has come.
final class Progress {
  private let bench: Workbench
  private let totalBytes: Int
  private var doneBytes = 0
  private var reportedAt: Int64

  init(totalBytes: Int, _ bench: Workbench) {
    self.bench = bench
    self.totalBytes = totalBytes
    reportedAt = bench.now()
  }

  func add(bytes: Int) {
    doneBytes += bytes
    guard bench.now().subtracting(clamping: reportedAt) >= 5000 else { return }
    reportedAt = bench.now()
    bench.reportProgress("  \(doneBytes / 1_000_000) of \(max(doneBytes, totalBytes) / 1_000_000) MB")
  }
}
