import KafkaClient
import Synchronization

/// Sends alerts to other systems, with a signed JSON POST when one fires and when it clears.
///
/// Each URL has its own queue with a limited length. Messages are sent in order and retried with growing pauses. The
/// caller never waits. If a receiver rejects a message finally (4xx, or a redirect), it is dropped. Redirects are not
/// followed.
public final class Webhooks: Sendable {
  /// The largest queue for one URL. When it is full, the oldest messages are dropped. One outage can stop
  /// thousands of groups, and each has an alert.
  static let queueMax = 50_000
  /// The number of tries for one delivery, over about ten minutes.
  static let triesMax = 15
  static let patience = Duration.seconds(5)

  private let queues: [AsyncStream<WebhookDelivery>.Continuation]
  private let workers: [Task<Void, Never>]
  private let tally = Tally()

  /// The results of deliveries to all URLs.
  public struct Counts: Sendable, Equatable {
    public var delivered = 0
    /// Rejected finally, or tried too often.
    public var abandoned = 0
    /// Dropped from a full queue.
    public var dropped = 0
  }

  /// - Parameters:
  ///   - targets: where to POST.
  ///   - key: gives the present key that signs the bodies (HMAC-SHA256). Empty for no signature.
  ///   - authorities: a file with trusted certificates (PEM) for `https://` receivers, instead of the system's.
  ///   - say: called once for each receiver and reason when deliveries fail, and when they work again.
  public convenience init(
    _ targets: [WebhookTarget], key: @escaping @Sendable () -> [UInt8] = { [] }, authorities: String? = nil,
    say: @escaping @Sendable (String) -> Void = { _ in }
  ) {
    self.init(targets, key: key, authorities: authorities, say: say, pause: Self.pause(after:))
  }

  init(
    _ targets: [WebhookTarget], key: @escaping @Sendable () -> [UInt8], authorities: String? = nil,
    say: @escaping @Sendable (String) -> Void = { _ in }, queueMax: Int = Webhooks.queueMax,
    pause: @escaping @Sendable (Int) -> Duration
  ) {
    var queues: [AsyncStream<WebhookDelivery>.Continuation] = []
    var streams: [(WebhookTarget, AsyncStream<WebhookDelivery>)] = []
    for target in targets {
      let (stream, queue) = AsyncStream<WebhookDelivery>.makeStream(bufferingPolicy: .bufferingNewest(queueMax))
      queues.append(queue)
      streams.append((target, stream))
    }
    self.queues = queues
    let tally = tally
    workers = streams.map { target, stream in
      Task.detached {
        var trouble: String?
        for await delivery in stream {
          let request = WebhookRequest(target: target, delivery: delivery, key: key, authorities: authorities)
          let isDone = await Self.deliver(request, pause: pause) { news in
            guard news != trouble else { return }
            trouble = news
            say("webhook \(target.origin): \(news ?? "accepts alerts again")")
          }
          if Task.isCancelled { return }
          tally.add { if isDone { $0.delivered += 1 } else { $0.abandoned += 1 } }
        }
      }
    }
  }

  deinit { stop() }

  public var figures: Counts { tally.counts }

  /// Queues alerts that fired or cleared (`AlertBook.changes`), without silenced ones. Returns at once.
  public func send(_ changes: [Alert], model: ClusterModel) {
    for alert in changes where alert.silencedUntil == nil {
      let delivery = WebhookDelivery(alert, model)
      for queue in queues {
        if case .dropped = queue.yield(delivery) { tally.add { $0.dropped += 1 } }
      }
    }
  }

  /// Stops, and drops all queued messages.
  public func stop() {
    for queue in queues { queue.finish() }
    for worker in workers { worker.cancel() }
  }

  /// The pause before the next try: 1 s, 2 s, 4 s… at most a minute.
  static func pause(after tries: Int) -> Duration { .seconds(min(60, 1 << min(max(0, tries - 1), 6))) }

  /// False if the delivery was given up. `note` is called with every error, and with nil after success.
  private static func deliver(
    _ request: WebhookRequest, pause: @Sendable (Int) -> Duration, _ note: (String?) -> Void
  ) async -> Bool {
    for tries in 1...triesMax {
      let outcome = await WorkerThread.run { () -> WebhookRequest.Outcome in
        request.post(at: WallClock.milliseconds, within: patience)
      }
      if Task.isCancelled { return false }
      switch outcome {
      case .accepted:
        note(nil)
        return true
      case .refused(let reason):
        note(reason)
        return false
      case .failed(let reason): note(reason)
      }
      if tries == triesMax { break }
      do { try await Task.sleep(for: pause(tries)) } catch { return false }
    }
    return false
  }

  private final class Tally: Sendable {
    private let state = Mutex(Counts())
    var counts: Counts { state.withLock { $0 } }
    func add(_ change: (inout Counts) -> Void) { state.withLock { change(&$0) } }
  }
}
