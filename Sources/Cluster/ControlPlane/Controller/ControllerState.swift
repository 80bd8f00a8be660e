import Metadata
import Primitives
import Wire

/// The active controller, which decides everything that is written to `__cluster_metadata` (KIP-500, KIP-631).
///
/// While inactive, it answers NOT_CONTROLLER. While active, it has a working image: the committed metadata plus the
/// records that it has appended since. All decisions use this image. A response is sent when the records that it
/// depends on are committed. A request that writes nothing may have read uncommitted records, so its response waits for
/// all records appended so far. Only heartbeats that write nothing are answered at once. Operators also wait for the
/// brokers: see `HeldResponses`.
///
/// A pure core without clock or I/O. Random numbers come from the seed in the configuration, and no decision depends on
/// the order of a dictionary.
///
/// | | becameActive | resigned | request | committed, logAdvanced | timer, brokerUnreachable, brokerSilent, stalled | busyPartitions, quorumChanged |
/// |-|-|-|-|-|-|-|
/// | inactive | active | inactive | NOT_CONTROLLER | ignored | ignored | remembered |
/// | active | active in the new epoch | inactive, open requests fail | handled | responses are sent | handled | remembered |
public struct ControllerState: Sendable {
  public let configuration: ControllerConfiguration
  /// The state while this node is the active controller. Nil otherwise.
  var active: ActiveController?
  private var busy: [TopicIDPartition] = []
  private var quorum = QuorumView()

  public init(configuration: ControllerConfiguration) {
    self.configuration = configuration
  }

  public var isActive: Bool { active != nil }
  /// The epoch in which this node is the active controller.
  public var epoch: LeaderEpoch? { active?.epoch }
  /// The metadata with all appended records, committed or not. Nil while inactive.
  public var workingImage: MetadataImage? { active?.image }
  /// Whether the node is draining and has no replica left, according to the working image.
  public func isDrained(_ id: BrokerID) -> Bool { active?.image.isDrained(id) ?? false }

  /// When the shell must next send `.timer`. Nil if never.
  public var nextDeadline: Instant? { active?.nextDeadline }

  public mutating func handle(
    _ event: ControllerEvent, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    switch event {
    case .becameActive(let epoch, let image, let nextOffset, let unreachable):
      active?.failPending(into: &effects)
      var controller = ActiveController(
        configuration: configuration, epoch: epoch, image: image, nextOffset: nextOffset, at: now)
      (controller.busy, controller.quorum) = (busy, quorum)
      controller.start(unreachable: unreachable, at: now, into: &effects)
      active = controller
    case .resigned:
      active?.failPending(into: &effects)
      active = nil
    case .committed(let end): active?.commit(upTo: end, into: &effects)
    case .request(let token, let request, let version, let client):
      guard active != nil else {
        effects.append(.notController(token))
        return
      }
      active?.handle(request, version: version, from: client, token: token, at: now, into: &effects)
    case .brokerUnreachable(let id, let epoch): active?.brokerUnreachable(id, epoch: epoch, at: now, into: &effects)
    case .brokerSilent(let id, let since): active?.backdateSession(of: id, to: since)
    case .stalled(let span): active?.extendSessions(by: span, at: now)
    case .busyPartitions(let partitions):
      busy = partitions
      active?.busy = partitions
    case .quorumChanged(let view):
      quorum = view
      active?.quorum = view
    case .logAdvanced(let end): active?.nextOffset = end
    case .timer: active?.timer(at: now, into: &effects)
    }
    active?.releaseResponses(at: now, into: &effects)
  }
}
