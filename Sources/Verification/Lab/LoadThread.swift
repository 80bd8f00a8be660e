import KafkaClient
import Sinks
import Social
import Synchronization

/// The data of a sent event that the checker needs.
package struct SentEvent: Sendable {
  package var key: Int32
  /// Numbered over all topics.
  package var partition: Int32
}

/// Sends the traffic with an open-loop schedule: event n is due n/rate seconds after the start, whatever the cluster
/// does. The thread wakes up every two milliseconds and sends all due events. Waking up for each event would use a
/// whole core.
final class LoadThread: Sendable {
  static let tickNanoseconds: Int64 = 2_000_000
  /// How long the events of a partition are gathered, at least and at most. Latencies include this time.
  private static let lingerNanoseconds: Int64 = 4_000_000
  private static let longestHoldNanoseconds: Int64 = 2_000_000_000
  private static let largestBatch = 5000

  let start: Moment
  private let traffic: Traffic
  private let partitions: PartitionNumbers
  private let producer: Producer
  private let count: Int
  private let progress = Atomic<Int>(0)
  private let worst = Atomic<Int64>(0)
  private let isStopping = Atomic<Bool>(false)
  private let ended = Atomic<Bool>(false)
  private let failure = Mutex<ClientError?>(nil)
  private let plan: Mutex<[SentEvent]>

  init(traffic: Traffic, producer: Producer, count: Int) {
    self.traffic = traffic
    partitions = PartitionNumbers(traffic.counts)
    self.producer = producer
    self.count = count
    plan = Mutex([])
    start = MonotonicClock.nanoseconds
  }

  func run() { WorkerThread.start { [self] in loop() } }

  /// Ends the load early and waits until its thread no longer uses the producer.
  func stop() async {
    isStopping.store(true, ordering: .releasing)
    await WorkerThread.run { [self] in
      while !hasEnded { MonotonicClock.sleep(until: MonotonicClock.nanoseconds + 1_000_000) }
    }
  }

  var sent: Int { progress.load(ordering: .acquiring) }
  var hasEnded: Bool { ended.load(ordering: .acquiring) }
  /// All sent events by number. Complete after the end.
  var events: [SentEvent] { plan.withLock { $0 } }
  var error: ClientError? { failure.withLock { $0 } }
  /// The largest delay of the generator itself. Latencies include it.
  var worstDelayNanoseconds: Int64 { worst.load(ordering: .acquiring) }

  /// The events of one partition that the producer does not have yet.
  private struct Batch {
    var records: [(number: Int, record: OutgoingRecord)] = []
    /// When the first of them was due.
    var since: Moment = 0
    /// The last event that the producer got.
    var previous: Int?
  }

  private func loop() {
    defer { ended.store(true, ordering: .releasing) }
    var batches = [Batch](repeating: Batch(), count: partitions.count)
    var next = 0
    while next < count, !isStopping.load(ordering: .acquiring) {
      let now = MonotonicClock.nanoseconds
      while next < count {
        let due = start + traffic.due(next).nanoseconds
        if due > now { break }
        if now - due > worst.load(ordering: .relaxed) { worst.store(now - due, ordering: .releasing) }
        let partition = add(next, due: due, to: &batches)
        next += 1
        progress.store(next, ordering: .releasing)
        if batches[partition].records.count >= Self.largestBatch, !send(&batches[partition]) { return }
      }
      for partition in batches.indices where next == count || isDue(batches[partition], at: now) {
        guard send(&batches[partition]) else { return }
      }
      MonotonicClock.sleep(until: now + Self.tickNanoseconds)
    }
  }

  /// Returns the number of the event's partition.
  private func add(_ number: Int, due: Moment, to batches: inout [Batch]) -> Int {
    let event = traffic.event(number)
    let record = OutgoingRecord(
      topic: event.topic.rawValue, partition: event.partition, key: event.key, value: event.body,
      headers: event.headers.map { ($0.name, $0.value) })
    let partition = partitions.number(of: PartitionName(event.topic, event.partition))
    if batches[partition].records.isEmpty { batches[partition].since = due }
    batches[partition].records.append((number, record))
    plan.withLock { $0.append(SentEvent(key: event.keyNumber, partition: Int32(clamping: partition))) }
    return partition
  }

  /// librdkafka sends a partition's next batch only after the last one is acknowledged, and its thread spins until
  /// then. That takes the processors just when the brokers are short of them. So batches wait here instead.
  private func isDue(_ batch: Batch, at now: Moment) -> Bool {
    guard !batch.records.isEmpty, now - batch.since >= Self.lingerNanoseconds else { return false }
    return batch.previous.map(producer.hasReport) ?? true || now - batch.since >= Self.longestHoldNanoseconds
  }

  private func send(_ batch: inout Batch) -> Bool {
    do throws(ClientError) {
      for (number, record) in batch.records {
        while try !producer.send(record, number: number) {
          if isStopping.load(ordering: .acquiring) { return false }
          MonotonicClock.sleep(until: MonotonicClock.nanoseconds + 1_000_000)
        }
        batch.previous = number
      }
      batch.records.removeAll(keepingCapacity: true)
      return true
    } catch {
      failure.withLock { $0 = error }
      return false
    }
  }
}
