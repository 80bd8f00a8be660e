import CommitLog
import LogStore
import Machine
import Primitives
import Records
import Redundancy
import Wire

/// Copies the parts of a leader's hole that its followers have. Their own holes overlap it, so none of them can join the
/// ISR and take over.
struct ReplicaRepair {
  private let partition: HostedPartition
  private let hole: Range<Offset>
  private let epoch: LeaderEpoch

  private var data: DataLoop { partition.data }
  private var log: PartitionLog { partition.log }
  private var isCurrent: Bool { partition.isServed && partition.isLeader && partition.leaderEpoch == epoch }

  init(_ partition: HostedPartition, _ hole: Range<Offset>) {
    self.partition = partition
    self.hole = hole
    epoch = partition.leaderEpoch
  }

  /// Asks the first follower for what is missing from `start` on, and then the others for the rest.
  func ask(_ followers: ArraySlice<BrokerID>, from start: Offset) {
    guard isCurrent, !data.storage.room.isFull, let askBroker = data.askBroker else { return retryLater() }
    guard let follower = followers.first else { return finish(searched: hole) }
    guard let missing = log.damaged.map({ $0.clamped(to: start..<hole.upperBound) }).first(where: { !$0.isEmpty })
    else {
      return ask(followers.dropFirst(), from: hole.lowerBound)
    }
    var read = ReplicaRead()
    read.topicID = partition.id.topic
    read.partition = partition.id.partition.rawValue
    read.from = missing.lowerBound.rawValue
    read.upTo = missing.upperBound.rawValue
    var request = DescribeLogDirsRequest()
    request.unknownTags.replicaRead = read
    askBroker(request, follower) { response in
      guard let response, response.errorCode == 0, isCurrent else { return retryLater() }
      let batches = response.unknownTags.replicaRead?.batches ?? []
      guard let found = batches.withUnsafeBytes({ usableOffsets(of: $0, in: missing) }) else {
        return ask(followers, from: missing.upperBound)
      }
      insert(batches, at: found) { ask(followers, from: found.upperBound) }
    }
  }

  /// An epoch outside those around the hole belongs to records that an unclean election has replaced.
  private func usableOffsets(of bytes: UnsafeRawBufferPointer, in missing: Range<Offset>) -> Range<Offset>? {
    var found: Range<Offset>?
    var batches = RecordBatchSequence(UnsafeRawBufferPointer(rebasing: bytes[..<LogSlice.soundBytes(bytes)]))
    while let (header, _) = try? batches.next(), missing.contains(header.lastOffset) {
      let oldest = log.epochs.epoch(at: header.baseOffset) ?? .zero
      let newest = log.epochs.epoch(at: missing.upperBound) ?? epoch
      guard header.leaderEpoch >= oldest, header.leaderEpoch <= newest else { break }
      found = (found?.lowerBound ?? header.baseOffset)..<header.nextOffset
    }
    return found
  }

  private func insert(_ batches: [UInt8], at offsets: Range<Offset>, then next: @escaping () -> Void) {
    let empty = log.beginPatch()
    data.loop.offload { () -> LogPatch? in
      var patch = empty
      do { try patch.stage(batches[...], within: offsets) } catch { return nil }
      return patch
    } then: { patch in
      defer { patch?.discard() }
      guard let patch, isCurrent else { return retryLater() }
      do throws(LogError) {
        if try log.apply(patch, now: data.wallClock) { partition.wasPatched(patch, from: "a follower") }
        next()
      } catch {
        partition.storageFailed(error)
        retryLater()
      }
    }
  }

  private func retryLater() {
    if partition.isServed { data.deadlines.add(data.now + .seconds(1)) { finish(searched: nil) } }
  }

  private func finish(searched: Range<Offset>?) {
    guard partition.isServed else { return }
    partition.decideAboutDamage(.replicasSearched(searched))
    data.endOfTurn.partitionMoved(partition)
  }
}

extension HostedPartition {
  /// The follower's side of a `ReplicaRepair`. Nil if the log cannot be read, or has more damage.
  package func batches(for read: ReplicaRead) -> [UInt8]? {
    let start = max(Offset(read.from), log.logStartOffset, log.localStartOffset)
    let end = min(Offset(read.upTo), highWatermark, log.logEndOffset)
    guard start < end else { return [] }
    do throws(LogError) {
      guard let slice = try log.locate(from: start, maxBytes: 4 << 20, upTo: end, minOneBatch: true) else { return [] }
      var bytes = [UInt8](repeating: 0, count: slice.length)
      let count = bytes.withUnsafeMutableBytes { try? slice.read(into: $0) }
      guard count == slice.length else { return nil }
      return bytes.withUnsafeBytes { sendable($0, of: slice, to: .follower) } == count ? bytes : nil
    } catch {
      storageFailed(error, foundBy: .follower)
      return nil
    }
  }
}
