import KafkaClient

/// Jobs whose command exited with 126 or 127. Either the record or the worker's environment may be at fault, so they
/// stay locked while the worker tries other jobs. If one of those succeeds, the environment works.
struct SuspectJobs {
  private var held: [(job: LockedRecord, renewals: Task<Void, Never>)] = []
  private var heldSince = ContinuousClock.now
  /// The locations of the latest records that were held while another job succeeded.
  private var poison: [String] = []
  private var hasSucceeded = false

  /// Each trial may repeat a command's side effects, and keeps a job from healthy workers.
  private static let maxHeld = 32
  private static let maxHeldWhileIdle = 2
  private static let maxPoison = 10_000

  var first: LockedRecord? { held.first?.job }

  /// The environment may have been fixed meanwhile, or another worker's may work.
  var isRetryDue: Bool { first.map { heldSince + $0.lockDuration <= .now } ?? false }

  func isPoison(_ job: LockedRecord) -> Bool { poison.contains(job.location) }

  /// An idle worker waits for another job only if its command has succeeded before.
  func shouldStopWorker(isIdle: Bool) -> Bool {
    // Without refunds, each trial would use an attempt of one more record.
    if held.count >= Self.maxHeld || held.contains(where: { !$0.job.isRefundable }) { return true }
    return isIdle && held.count > (hasSucceeded ? Self.maxHeldWhileIdle : 0)
  }

  mutating func hold(_ job: LockedRecord, _ worker: ShareConsumer) {
    // A new leader redelivers records that are still held.
    if let index = held.firstIndex(where: { $0.job.location == job.location }) {
      held.remove(at: index).renewals.cancel()
    }
    if held.isEmpty { heldSince = .now }
    held.append((job, Task { await worker.renew([job]) }))
  }

  mutating func recordSuccess() {
    hasSucceeded = true
    poison += held.map(\.job.location)
    poison.removeFirst(max(0, poison.count - Self.maxPoison))
  }

  /// Stops renewing the locks. The caller must release the records.
  mutating func removeAll() -> [LockedRecord] {
    defer { held = [] }
    for suspect in held { suspect.renewals.cancel() }
    return held.map(\.job)
  }
}
