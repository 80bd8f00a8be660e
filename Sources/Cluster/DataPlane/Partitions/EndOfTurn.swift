import Machine
import Primitives

/// What the data loop does once in each turn, before it sends output and sleeps: work that was left for this moment,
/// and waiting fetches that check the partitions that have changed.
final class EndOfTurn {
  // Every append and every turn uses the properties that are marked `@exclusivity(unchecked)`. Each use is over before
  // other code runs that uses this object.

  private let loop: any Loop
  @exclusivity(unchecked) private var work: [() -> Void] = []
  /// The part of `work` that is being done. Both arrays keep their memory.
  @exclusivity(unchecked) private var begunWork: [() -> Void] = []
  @exclusivity(unchecked) private var moved: [HostedPartition] = []
  /// Watchers of partitions that have moved. The first `woken` of them have checked the change.
  @exclusivity(unchecked) private var released: [any PartitionWatcher] = []
  @exclusivity(unchecked) private var woken = 0
  @exclusivity(unchecked) private var gathering = AnswerGathering()

  init(_ loop: any Loop) { self.loop = loop }

  /// Runs `item` once before the loop sleeps.
  func add(_ item: @escaping () -> Void) { work.append(item) }

  /// The partition may have more to read than before. Its waiting fetches are checked before the loop sleeps. If only
  /// its high watermark has changed, only those of consumers.
  func partitionMoved(_ partition: HostedPartition, onlyHighWatermark: Bool = false) {
    if !onlyHighWatermark {
      partition.watchers.concernsFollowers = true
    } else if partition.watchers.isEmpty {
      return
    }
    guard !partition.watchers.areDue else { return }
    partition.watchers.areDue = true
    moved.append(partition)
  }

  /// `bytes` of records were appended to a partition that this broker leads.
  func recordsAppended(_ bytes: Int) { gathering.appended(bytes) }

  /// Must be called at the end of each turn.
  func perform() {
    let isGathering = gathering.mustWait()
    guard hasNews || !work.isEmpty else { return }
    // Thousands of fetches may wait for many partitions. The next turn wakes those that are left.
    let end = loop.now + .milliseconds(10)
    var isLate = false
    while !work.isEmpty || (hasNews && !isGathering && !isLate) {
      if !isGathering, !isLate { isLate = !wakeFetches(until: end) }
      swap(&work, &begunWork)
      for item in begunWork { item() }
      begunWork.removeEach()
    }
    // The loop must not sleep before the next turn.
    if hasNews { loop.turnAgain() }
  }

  private var hasNews: Bool { !moved.isEmpty || !released.isEmpty }

  /// Lets the waiting fetches check the partitions that have moved. Each is answered once, with the news of all. Returns
  /// false if the time was over before all were woken.
  private func wakeFetches(until end: Instant) -> Bool {
    for partition in moved { partition.watchers.release(into: &released) }
    moved.removeEach()
    while woken < released.count {
      released[woken].wakeFetch()
      woken += 1
      if woken % 32 == 0, loop.now > end { return false }
    }
    released.removeEach()
    woken = 0
    return true
  }

  /// Forgets everything, because it may hold the owner of this object.
  func release() {
    work = []
    moved = []
    (released, woken) = ([], 0)
  }
}
