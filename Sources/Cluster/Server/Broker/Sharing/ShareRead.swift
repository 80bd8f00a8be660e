import CommitLog
import Machine
import Partitions
import Primitives
import Records
import Sharing

/// What a leader finds when it reads some offsets for a share group.
enum ShareRead {
  /// Whole batches. The offsets before each of them have no records.
  case batches(OutputBuffer, LogSlice)
  /// There are no records below this offset.
  case gap(upTo: Offset)
  /// The next batch does not fit.
  case nothing
  /// The disk or the bucket is working on it, and `wake` will be called.
  case later
  case failure(ErrorCode)

  /// The limits of one response.
  struct Room {
    var bytes: Int
    /// Whether a batch may exceed `bytes`, because nothing else is in the response.
    var isEmpty = true
    var slow = ReadBudget(passedOver: nil)
  }

  /// Reads the batches that have the wanted offsets, or the first of them.
  ///
  /// - Parameter end: where a batch begins, and the records that the group may get end.
  init(
    _ wanted: Range<Offset>, below end: Offset, of partition: HostedPartition, _ room: inout Room,
    wake: @escaping () -> Void
  ) {
    let from = wanted.lowerBound
    let upTo = min(end, partition.header(from: wanted.upperBound - 1)?.nextOffset ?? end)
    let found =
      from < partition.log.localStartOffset
      ? Self.inBucket(from..<upTo, partition, room, wake: wake) : Self.onDisk(from..<upTo, partition, &room, wake: wake)
    self = found
  }

  private static func inBucket(
    _ offsets: Range<Offset>, _ partition: HostedPartition, _ room: Room, wake: @escaping () -> Void
  ) -> ShareRead {
    let found = partition.locateInBucket(
      from: offsets.lowerBound, maxBytes: room.bytes, upTo: offsets.upperBound, minOneBatch: room.isEmpty, wake: wake)
    return switch found {
    case .local(let start): .gap(upTo: min(start, offsets.upperBound))
    case .slice(let slice): slice.map { read($0, of: partition) } ?? .later
    case .error(let code): .failure(code)
    }
  }

  private static func onDisk(
    _ offsets: Range<Offset>, _ partition: HostedPartition, _ room: inout Room, wake: @escaping () -> Void
  ) -> ShareRead {
    let from = offsets.lowerBound
    var limit = room.bytes
    let needsBudget = partition.needsBudget(from: from, forConsumer: true)
    if needsBudget {
      let loads = room.slow.loads
      guard let allowed = room.slow.allowance(limit, of: partition, from: from, follower: nil, loaded: wake) else {
        return room.slow.loads > loads ? .later : .nothing
      }
      limit = allowed.bytes
    }
    do throws(LogError) {
      guard
        let slice = try partition.log.locate(
          from: from, maxBytes: limit, upTo: offsets.upperBound, minOneBatch: room.isEmpty)
      else { return room.isEmpty ? .gap(upTo: offsets.upperBound) : .nothing }
      if needsBudget { room.slow.spend(slice.length, of: partition, from: from, forConsumer: true, isThrottled: false) }
      return read(slice, of: partition)
    } catch .offsetOutOfRange {
      return .nothing
    } catch {
      partition.storageFailed(error)
      return .failure(.kafkaStorageError)
    }
  }

  private static func read(_ slice: LogSlice, of partition: HostedPartition) -> ShareRead {
    guard let payload = partition.read(slice, forFollower: false, isSentAtOnce: false)?.payload, payload.count > 0
    else {
      return .failure(.kafkaStorageError)
    }
    return .batches(payload, slice)
  }
}

/// Tells which batches of a read have records for a share group. Its members get no list of aborted transactions.
struct BatchFilter {
  /// The first offset and the producer of each aborted transaction that has not begun yet, the last one first.
  private var coming: [(first: Offset, producer: ProducerID)] = []
  private var aborting: Set<ProducerID> = []

  /// Nil if the aborted transactions cannot be read.
  init?(_ payload: OutputBuffer, _ slice: LogSlice, of partition: HostedPartition, isReadCommitted: Bool) {
    if flaw("share groups get aborted records") { return }
    guard isReadCommitted else { return }
    guard let aborted = partition.abortedTransactions(in: payload, of: slice, below: nil) else { return nil }
    coming = aborted.map { (Offset($0.firstOffset), ProducerID($0.producerId)) }.sorted { $0.first > $1.first }
  }

  /// Call it for each batch, in order.
  mutating func admits(_ header: RecordBatchHeader) -> Bool {
    while let next = coming.last, next.first <= header.lastOffset { aborting.insert(coming.removeLast().producer) }
    guard !header.isControl else {
      aborting.remove(header.producerID)
      return false
    }
    return header.recordCount > 0 && !(header.isTransactional && aborting.contains(header.producerID))
  }
}
