import BrokerLogs
import Feeds
import KafkaClient
import Results
import Sinks
import Social
import Synchronization

/// Sends notifications to the app's webhook. This is the part that the gateway's loop shares with the thread of the
/// `NotificationSender`, and none of its calls waits for that thread.
final class Notifier: Sendable {
  enum Role: Sendable {
    /// No probe has shown yet whether the topics are a mirror's copies.
    case unknown
    case active, standby, stopped
  }

  let role = Mutex(Role.unknown)
  let report = Mutex(NotifierReport(waitingSince: WallClock.milliseconds))
  let webhook: NotificationWebhook
  private let options: GatewayOptions
  private let instanceID: String
  private let say: @Sendable (String) -> Void
  private let isRunning = Atomic(false)

  /// Nil if the app has no such webhook. `url` is the gateway's own.
  init?(_ options: GatewayOptions, url: String, say: @escaping @Sendable (String) -> Void) {
    guard let webhook = options.notificationWebhook else { return nil }
    self.webhook = webhook
    self.options = options
    self.say = say
    instanceID = "gateway-" + WebhookMessage.digest(of: [webhook.sender, url])
  }

  /// Call it before the gateway accepts its first event.
  func start(_ counts: PartitionCounts) {
    let since = WallClock.milliseconds
    let logs = BrokerLogs(
      servers: options.bootstrapServers, clientID: "streamsocial-gateway", timeouts: .init(recovery: .seconds(2)))
    let group = NotifierGroup(
      bootstrapServers: options.bootstrapServers, instanceID: instanceID, counts: counts, logs: logs, say: say)
    isRunning.store(true, ordering: .releasing)
    WorkerThread.start { [self] in
      NotificationSender(self, group, SocialReader(options.results), since: since).run()
      isRunning.store(false, ordering: .releasing)
    }
  }

  func follow(_ probe: ProbeCore) {
    role.withLock { role in
      guard role != .stopped else { return }
      if probe.isStandby { role = .standby }
      if probe.isLastProbeStored { role = .active }
    }
  }

  /// Gives the sender a moment to store its position, so that the next one repeats little.
  func stop() async {
    role.withLock { $0 = .stopped }
    let deadline = ContinuousClock.now + .seconds(2)
    while isRunning.load(ordering: .acquiring), .now < deadline { try? await Task.sleep(for: .milliseconds(10)) }
  }
}
