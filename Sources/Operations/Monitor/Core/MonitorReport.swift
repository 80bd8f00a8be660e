/// Everything that the monitor publishes after a round.
public struct MonitorReport: Sendable, Equatable {
  public var model: ClusterModel
  public var partitions: PartitionMap
  /// The timeline, with the newest point last.
  public var timeline: Timeline
  public var alerts: AlertList
  /// Start and end offsets of partitions whose leaders answered in this round.
  public var extents: [ClusterObservation.Extent] = []
  /// Whether some groups still wait for their first turn, because the cluster has so many.
  public var awaitsGroups = false
}

/// The source of reports: the monitor, or a replacement in tests.
public protocol MonitorSource: AnyObject, Sendable {
  /// The latest report. Nil before the end of the first round.
  var latest: MonitorReport? { get }
  /// Calls `body` on the monitor's thread after each round, until the subscription is cancelled.
  func subscribe(_ body: @escaping @Sendable (MonitorReport) -> Void) -> MonitorSubscription
  /// A group with its partitions. Nil if it does not exist.
  func group(named name: String) -> GroupView?
  /// False if no such alert fires.
  func acknowledgeAlert(id: String, by who: String) -> Bool
  /// Silences all alerts with this name until a time (milliseconds since 1970). Nil ends the silence.
  func silenceAlerts(named name: String, until: Int64?)
}

/// Ends a subscription.
public final class MonitorSubscription: Sendable {
  private let end: @Sendable () -> Void
  public init(_ end: @escaping @Sendable () -> Void) { self.end = end }
  public func cancel() { end() }
}
