import EventLoop
import KafkaClient
import Sinks
import Social
import Visibility

/// Writes an `unsuspend` for each suspension whose time is over. So no read and no consumer needs a clock, and streams
/// and notifications tell of the end. It also takes back the handles that have lost a race (`HandleRaces`). Every
/// gateway has one. It runs on the loop's thread.
final class Timekeeper {
  /// The number of its events in the producer's reports.
  private static let number = 1 << 50
  private static let eventsAtOnce = 200

  private let loop: EventLoop
  private let reader: SocialReader
  private let producer: GatewayProducer
  private let counts: PartitionCounts
  private var isReading = false
  private var unreviewed: [HandleClaim] = []
  /// The events that it has sent, and that the results still lack.
  private var sent: Set<EventID> = []

  init(_ loop: EventLoop, _ reader: SocialReader, _ producer: GatewayProducer, _ counts: PartitionCounts) {
    self.loop = loop
    self.reader = reader
    self.producer = producer
    self.counts = counts
  }

  /// Call it every second, while the gateway can write.
  func tick(reviewing claims: [HandleClaim]) {
    unreviewed += claims
    guard !isReading else { return }
    isReading = true
    defer { unreviewed = [] }
    let now = EventLoop.wallClockMilliseconds
    loop.offload { [reader, unreviewed] in
      try? reader.dueEndsOfSuspensions(now: now, count: Self.eventsAtOnce) + reader.withdrawals(of: unreviewed)
    } then: { [self] due in
      isReading = false
      guard let due else { return }
      sent.formIntersection(due.map(\.id))
      for event in due where !sent.contains(event.id) { send(event) }
    }
  }

  /// Looks for failures among the producer's reports. The next tick then sends all events again.
  func take(_ reports: [DeliveryReport]) {
    if !sent.isEmpty, reports.contains(where: { $0.number == Self.number && $0.error != 0 }) { sent = [] }
  }

  private func send(_ event: Event) {
    let route = event.route(counts)
    let isQueued = event.json.withUnsafeBytes { value in
      try? producer.send(
        value, key: route.key, topic: route.topic.rawValue, partition: route.partition,
        headers: event.headers(source: Intake.source), timestamp: EventLoop.wallClockMilliseconds, number: Self.number)
    }
    if isQueued == true { sent.insert(event.id) }
  }
}
