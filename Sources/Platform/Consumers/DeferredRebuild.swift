import Libc
import SQLiteResults
import Sinks

/// A rebuild of result files that was ordered while the log could not be checked. The consumer checks it at its start.
package struct DeferredRebuild {
  private let sink: Sink
  private let directory: String

  package init(_ sink: Sink, in directory: String) {
    self.sink = sink
    self.directory = directory
  }

  private var path: String { "\(directory)/\(sink.rawValue)/rebuild-wanted" }

  /// False if the sink has no folder that can be written.
  package func order() -> Bool {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0o644)
    return descriptor >= 0 && close(descriptor) == 0 && SinkDirectory.syncName(of: path)
  }

  package func cancel() { unlink(path) }

  func beginIfOrdered(on servers: String, say: (String) -> Void) async {
    guard access(path, F_OK) == 0 else { return }
    do {
      if let loss = try await LogLoss.all(in: sink.topics, on: servers).first {
        say("the results are not rebuilt, because some would be lost: \(loss)")
      } else {
        _ = try PartitionFile.rebuild(sink, in: directory)
      }
      cancel()
    } catch {
      say("the rebuild waits for the next start: \(error)")
    }
  }
}
