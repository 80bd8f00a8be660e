import CommitLog
import Machine
import Primitives

/// Writes checkpoint files on another thread, because the loop may have ten thousand logs. A file may be late, and
/// outlives a power failure only after `sync`.
final class BackgroundCheckpoints {
  private let directory: LogDirectory
  private let loop: any Loop
  /// The files that are being written. False if a file's contents are outdated.
  private var drafts: [LogDirectory.Checkpoint: Bool] = [:]
  private var changes = 0

  init(_ directory: LogDirectory, _ loop: any Loop) {
    self.directory = directory
    self.loop = loop
  }

  /// A log was truncated or removed. Files that are being written would be wrong after a crash, so they are discarded.
  func logsChanged() {
    changes += 1
    for kind in drafts.keys { drafts[kind] = false }
  }

  /// Writes a file. `done` gets false if logs changed meanwhile, or if the file is already being written.
  func write(
    _ kind: LogDirectory.Checkpoint, _ offsets: [TopicPartition: Offset], done: @escaping (Result<Bool, LogError>) -> Void
  ) {
    guard drafts[kind] == nil else { return done(.success(false)) }
    drafts[kind] = true
    let draft = directory.draft(kind, offsets)
    loop.offload {
      (draft.write(), Parcel(draft.holdPrevious()))
    } then: { [weak self] failure, previous in
      defer { self?.loop.offload({ _ = previous.open() }, then: {}) }
      guard let self, let isValid = self.drafts.removeValue(forKey: kind) else { return }
      if let failure { return done(.failure(failure)) }
      guard isValid else { return done(.success(false)) }
      do throws(LogError) {
        try draft.publish()
        done(.success(true))
      } catch { done(.failure(error)) }
    }
  }

  /// Makes a written file durable. `done` gets false if logs changed meanwhile.
  func sync(_ kind: LogDirectory.Checkpoint, done: @escaping (Result<Bool, LogError>) -> Void) {
    let (draft, before) = (directory.draft(kind, [:]), changes)
    loop.offload {
      draft.syncDirectory()
    } then: { [weak self] failure in
      done(failure.map { .failure($0) } ?? .success(self?.changes == before))
    }
  }
}
