import LogStore
import Metadata
import Primitives

/// Creates the logs of new partitions on another thread, in order and a few at a time.
///
/// A topic with many partitions needs thousands of small file operations, each of which may wait for the file system's
/// journal. On the loop, they would block every client. A partition is hosted only once its log is there.
final class PartitionOpener {
  private let data: DataLoop
  private let partitions: PartitionTable
  private var waiting: [TopicIDPartition] = []
  private var known: Set<TopicIDPartition> = []
  private var waiters: [TopicIDPartition: [() -> Void]] = [:]
  private var isBusy = false
  private var whenIdle: (() -> Void)?
  private static let batch = 32

  init(_ data: DataLoop, _ partitions: PartitionTable) {
    self.data = data
    self.partitions = partitions
  }

  /// Creates the partition's log, unless that was already requested.
  func open(_ id: TopicIDPartition) {
    guard known.insert(id).inserted else { return }
    waiting.append(id)
    // Waits for the end of the turn, so that a topic's partitions are created together.
    if waiting.count == 1, !isBusy { data.endOfTurn.add { [weak self] in self?.next() } }
  }

  /// Whether the partition's log is being created and this broker will lead it.
  func isOpeningAsLeader(_ id: TopicIDPartition) -> Bool {
    known.contains(id) && data.cluster.image.partition(id)?.leader == data.cluster.nodeID
  }

  /// Runs `work` when the partition is hosted, or will not be. Several calls for a partition keep their order.
  func whenOpen(_ id: TopicIDPartition, _ work: @escaping () -> Void) { waiters[id, default: []].append(work) }

  func release() {
    waiters = [:]
    whenIdle = nil
  }

  private func opened(_ id: TopicIDPartition) {
    known.remove(id)
    for work in waiters.removeValue(forKey: id) ?? [] { work() }
  }

  /// Runs `work` once all requested logs are there. A later call replaces the work of an earlier one.
  func afterAll(_ work: @escaping () -> Void) {
    if known.isEmpty { return work() }
    whenIdle = work
  }

  private func next() {
    guard !isBusy, !data.isClosed else { return }
    var plans: [NewLog] = []
    while plans.count < Self.batch, !waiting.isEmpty {
      let ids = waiting.prefix(Self.batch - plans.count)
      waiting.removeFirst(ids.count)
      for id in ids {
        // Partitions that are no longer wanted, or are already hosted, are skipped.
        if let plan = plan(id) { plans.append(plan) } else { opened(id) }
      }
    }
    guard !plans.isEmpty else { return finish() }
    isBusy = true
    let wallClock = data.wallClock
    data.loop.offload { [plans] in
      plans.map { $0.make(wallClock: wallClock) }
    } then: { [weak self] made in
      guard let self, !self.data.isClosed else { return }
      self.isBusy = false
      for one in made {
        self.take(one)
        self.opened(one.plan.id)
      }
      self.next()
    }
  }

  /// How to create the log of a partition that is assigned to this broker. Nil if it is no longer assigned, or already
  /// here.
  private func plan(_ id: TopicIDPartition) -> NewLog? {
    let cluster = data.cluster
    guard partitions[id] == nil, let topic = cluster.image.topic(id.topic),
      cluster.image.partition(id)?.replicas.contains(data.cluster.nodeID) == true
    else { return nil }
    guard TopicName.mayHaveFolder(topic.name) else {
      data.log.error("no folder can have the topic's name", "topic=\"\(topic.name)\" next=\"delete the topic\"")
      return nil
    }
    return data.storage.plan(id, topic: topic.name, config: cluster.logConfig(topic.name))
  }

  /// A log was created. Meanwhile the partition may have been removed or changed.
  private func take(_ made: NewLog.Made) {
    let (id, name, storage) = (made.plan.id, made.plan.name, data.storage)
    switch made.result {
    case .failure(let error):
      data.log.error("log cannot be opened", "partition=\(name) reason=\"\(error)\"")
      data.failed?("log of \(name): \(error)")
    case .success(let log):
      storage.adopt(log, name: name)
      let registration = data.cluster.image.partition(id)
      guard let registration, registration.replicas.contains(data.cluster.nodeID) else {
        // A log with records was found at the start or had been set aside, so it is set aside again.
        guard log.logEndOffset > .zero else { return storage.remove(log, id: id, name: name) }
        return storage.setAside(
          log, name: name, topicID: id.topic, reason: "the metadata does not assign it to this broker")
      }
      log.config = data.cluster.logConfig(name.topic)
      partitions.add(id, topic: name.topic, registration, log)
    }
  }

  private func finish() {
    guard waiting.isEmpty, let work = whenIdle else { return }
    whenIdle = nil
    work()
  }
}
