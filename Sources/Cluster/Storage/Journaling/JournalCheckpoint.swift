import CommitLog
import Machine
import Primitives

/// Frees a file of the journal: flushes the logs that have copies in it, and then deletes it.
///
/// Rounds wait for the same disk, so it flushes a few logs at a time, with pauses. It belongs to the data loop.
final class JournalCheckpoint {
  /// A log whose own files must become durable up to `end`.
  private struct Debt {
    let log: PartitionLog
    let end: Offset

    /// A log without an owner was removed.
    var isPaid: Bool {
      log.owner == nil || log.recoveryPoint >= min(end, log.logEndOffset) || flaw("a checkpoint flushes no log")
    }
  }

  /// Whether it makes no pauses, because the journal is filling up or somebody waits.
  var isUrgent = false
  private let file: JournalFile
  private let logs: [PartitionLog]
  private let folder: JournalFolder
  private let loop: any Loop
  private var debts: ArraySlice<Debt>
  private var timer: (any Timer)?
  /// Whether another thread works for it.
  private var isWorking = false
  private var isCancelled = false
  private var isFileBusy: () -> Bool = { false }
  private var done: ((LogError?) -> Void)?

  private static let logsAtOnce = 8
  private static let pause = TimeSpan.milliseconds(20)

  init(of file: JournalFile, logs: [PartitionLog], in folder: JournalFolder, on loop: any Loop) {
    self.file = file
    self.logs = logs
    self.folder = folder
    self.loop = loop
    debts = logs.map { Debt(log: $0, end: $0.cover.end) }[...]
  }

  /// Calls `done` once: when the file is gone, after a failure, or after `cancel`.
  ///
  /// - Parameter isFileBusy: whether the file's last round is still being written.
  func run(_ isFileBusy: @escaping () -> Bool, done: @escaping (LogError?) -> Void) {
    self.isFileBusy = isFileBusy
    self.done = done
    timer = loop.timer { [weak self] in self?.goOn() }
    goOn()
  }

  func cancel() {
    isCancelled = true
    if !isWorking { end(nil) }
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

  private func goOn() {
    guard !isCancelled else { return end(nil) }
    var begun: [(debt: Debt, flush: LogFlush)] = []
    for _ in debts.indices where begun.count < Self.logsAtOnce {
      guard let debt = debts.popFirst(), !debt.isPaid else { continue }
      do throws(LogError) {
        // If another flush is under way, the log is looked at again later.
        if let flush = try debt.log.beginFlush(.everything) { begun.append((debt, flush)) } else { debts.append(debt) }
      } catch {
        guard error.isShortOfFiles else { return end(error) }
        debts.append(debt)
      }
    }
    if !begun.isEmpty { return flush(begun) }
    if debts.isEmpty, !isFileBusy() { return deleteFile() }
    timer?.start(after: Self.pause)
  }

  private func flush(_ begun: [(debt: Debt, flush: LogFlush)]) {
    isWorking = true
    loop.offload { [flushes = begun.map(\.flush)] in
      LogFlush.performTogether(flushes)
    } then: { failures in
      self.isWorking = false
      var fatal: LogError?
      for ((debt, flush), failure) in zip(begun, failures) {
        do throws(LogError) { try debt.log.finishFlush(flush, failure) } catch {
          if !error.isShortOfFiles || debt.log.hasFailed, debt.log.owner != nil { fatal = error }
        }
        // A truncation makes a flush void.
        if !debt.isPaid { self.debts.append(debt) }
      }
      if fatal != nil || self.isCancelled { return self.end(fatal) }
      if self.isUrgent || self.debts.isEmpty { self.goOn() } else { self.timer?.start(after: Self.pause) }
    }
  }

  private func deleteFile() {
    isWorking = true
    loop.offload { [folder, file] in
      defer { file.close() }
      return Result { () throws(FileError) in try folder.delete(file.number) }
    } then: { result in
      self.isWorking = false
      switch result {
      case .failure(let error) where error.kind != .tooManyOpenFiles: self.end(.file(error))
      case _ where self.isCancelled: self.end(nil)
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
