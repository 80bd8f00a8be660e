import CommitLog
import LogStore
import Partitions
import Primitives
import Records
import Redundancy
import Settings
import Wire

/// Records the source's unacknowledged data loss in this cluster, for the partitions that this broker leads. After a
/// failover, nobody could ask the source any more.
final class LossCopier {
  private let data: DataLoop
  private let link: SourceLink
  private var nextPoll = Instant.zero
  private var polledState = MirrorState.following
  private var polls = 0
  private var isBusy = false
  /// The source's losses that this cluster has not recorded, and when they were listed.
  private var pending: [TopicPartition: [DataLoss]] = [:]
  private var listedAt = Instant.zero
  /// Corrupt ranges that the mirror had copied while they were intact.
  private var intact: Set<LossSet.Version> = []

  private static let interval = TimeSpan.seconds(5)
  /// For a source that records no losses, or denies the request.
  private static let intervalWithoutReport = TimeSpan.seconds(60)

  init(_ data: DataLoop, _ link: SourceLink) {
    self.data = data
    self.link = link
  }

  func tick(_ state: MirrorState, led: [HostedPartition], _ copies: [CopiedPartition], at now: Instant) {
    guard !led.isEmpty else { return }
    if !isBusy, now >= nextPoll || state != polledState { poll(state, at: now) }
    guard !pending.isEmpty else { return }
    let caughtUp = Set(copies.filter { $0.core.progress.caughtUpAt ?? .zero >= listedAt }.map(\.partition.id))
    var undecided: [TopicPartition: [DataLoss]] = [:]
    for partition in led where partition.isHosted {
      for loss in pending[partition.name] ?? [] {
        if loss.cause == .corrupt, hasCopied(loss, into: partition.log) {
          intact.insert(loss.version)
        } else if loss.cause == .corrupt || state == .switched || caughtUp.contains(partition.id) {
          data.storage.losses.inherit(loss)
        } else {
          // A mirror that still has the source's lost log end stops as diverged, and never catches up.
          undecided[partition.name, default: []].append(loss)
        }
      }
    }
    pending = undecided
  }

  /// A mirror copies in order, so the range's last offset decides.
  private func hasCopied(_ loss: DataLoss, into log: PartitionLog) -> Bool {
    guard loss.isExact, let batch = try? log.header(from: loss.offsets.upperBound - 1) else { return false }
    return batch.baseOffset < loss.offsets.upperBound && batch.recordCount > 0
  }

  private func poll(_ state: MirrorState, at now: Instant) {
    let brokers = link.brokers
    guard !brokers.isEmpty, let broker = link.broker(brokers[polls % brokers.count], for: .losses) else { return }
    polls += 1
    polledState = state
    nextPoll = now + Self.interval
    isBusy = true
    broker.send(DescribeLogDirsRequest.forMirrors) { [weak self] response in
      guard let self else { return }
      self.isBusy = false
      guard let response else { return }
      if response.storage == nil { self.nextPoll = now + Self.intervalWithoutReport }
      // What the source loses after a switchover does not affect this cluster.
      if state == .switched { self.nextPoll = .distantFuture }
      let lost = (response.storage?.losses.lost ?? []).filter { $0.group == nil && !self.intact.contains($0.version) }
      self.pending = Dictionary(grouping: lost, by: \.name)
      self.listedAt = self.data.now
    }
  }
}
