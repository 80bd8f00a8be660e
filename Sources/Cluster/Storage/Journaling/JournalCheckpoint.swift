import CommitLog
import Machine
import Primitives

/// A write-ahead log checkpoint: flushes the logs that have entries in a journal file, and then deletes the file.
///
/// Rounds wait for the same disk, so it flushes a few logs at a time, with pauses. It belongs to the data loop.
final class JournalCheckpoint {
  /// A log whose own files must become durable up to `end`.
  private struct PendingFlush {
    let log: PartitionLog
    let end: Offset

    /// A log without an owner was removed.
    var isDurable: Bool {
      if flaw("a checkpoint flushes no log") { return true }
      return log.owner == nil || log.recoveryPoint >= min(end, log.logEndOffset)
    }
  }

  private enum State {
    case waiting
    /// Another thread flushes logs or deletes the file.
    case working
    /// It ends when that thread is done.
    case cancelling
  }

  /// Whether it makes no pauses, because the journal is filling up or the checkpoint was requested.
  var isUrgent = false
  private let file: JournalFile
  private let logs: [PartitionLog]
  private let folder: JournalFolder
  private let loop: any Loop
  private var queue: ArraySlice<PendingFlush>
  private var timer: (any Timer)?
  private var state = State.waiting
  private var isFileBusy: () -> Bool = { false }
  private var done: ((LogError?) -> Void)?

  private static let logsAtOnce = 8
  private static let pause = TimeSpan.milliseconds(20)

  init(of file: JournalFile, logs: [PartitionLog], in folder: JournalFolder, on loop: any Loop) {
    self.file = file
    self.logs = logs
    self.folder = folder
    self.loop = loop
    queue = logs.map { PendingFlush(log: $0, end: $0.cover.end) }[...]
  }

  /// Calls `done` once: when the file is gone, after a failure, or after `cancel`.
  ///
  /// - Parameter isFileBusy: whether the file's last round is still being written.
  func run(_ isFileBusy: @escaping () -> Bool, done: @escaping (LogError?) -> Void) {
    self.isFileBusy = isFileBusy
    self.done = done
    timer = loop.timer { [weak self] in self?.flushNextLogs() }
    flushNextLogs()
  }

  func cancel() {
    if state == .waiting { end(nil) } else { state = .cancelling }
  }

  func release() {
    timer?.close()
    isFileBusy = { false }
    done = nil
  }

  private func end(_ failure: LogError?) {
    let done = done
    release()
    done?(failure)
  }

  private func flushNextLogs() {
    invariant(state == .waiting, "a checkpoint runs one step at a time")
    var begun: [(pending: PendingFlush, flush: LogFlush)] = []
    for _ in queue.indices where begun.count < Self.logsAtOnce {
      guard let pending = queue.popFirst(), !pending.isDurable else { continue }
      do throws(LogError) {
        // If another flush is under way, the log is looked at again later.
        if let flush = try pending.log.beginFlush(.everything) {
          begun.append((pending, flush))
        } else {
          queue.append(pending)
        }
      } catch {
        guard error.isShortOfFiles else { return end(error) }
        queue.append(pending)
      }
    }
    if !begun.isEmpty { return flush(begun) }
    if queue.isEmpty, !isFileBusy() { return deleteFile() }
    timer?.start(after: Self.pause)
  }

  private func flush(_ begun: [(pending: PendingFlush, flush: LogFlush)]) {
    state = .working
    loop.offload { [flushes = begun.map(\.flush)] in
      LogFlush.performTogether(flushes)
    } then: { failures in
      if self.state == .working { self.state = .waiting }
      var fatal: LogError?
      for ((pending, flush), failure) in zip(begun, failures) {
        do throws(LogError) { try pending.log.finishFlush(flush, failure) } catch {
          if !error.isShortOfFiles || pending.log.hasFailed, pending.log.owner != nil { fatal = error }
        }
        // A truncation makes a flush void.
        if !pending.isDurable { self.queue.append(pending) }
      }
      if fatal != nil || self.state == .cancelling { return self.end(fatal) }
      if self.isUrgent || self.queue.isEmpty { self.flushNextLogs() } else { self.timer?.start(after: Self.pause) }
    }
  }

  private func deleteFile() {
    invariant(queue.isEmpty && !isFileBusy(), "journal file \(file.number) is deleted before its logs are durable")
    state = .working
    loop.offload { [folder, file] in
      file.close()
      return Result { () throws(FileError) in try folder.delete(file.number) }
    } then: { result in
      if self.state == .working { self.state = .waiting }
      switch result {
      case .failure(let error) where error.kind != .tooManyOpenFiles: self.end(.file(error))
      case _ where self.state == .cancelling: self.end(nil)
      case .failure: self.timer?.start(after: Self.pause)
      case .success:
        for log in self.logs {
          log.cover.heldFrom = log.cover.newestFile.flatMap { $0.number > self.file.number ? $0.heldFrom : nil }
        }
        self.end(nil)
      }
    }
  }
}
