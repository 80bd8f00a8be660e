/// Limits of the alert rules that operators may want to change.
public struct AlertSettings: Sendable, Equatable {
  /// `CanarySlow` fires if half of the test events through a broker take longer than this. Milliseconds.
  public var canaryMilliseconds = 1_000.0
  /// `ErrorRate` fires if more requests than this fail per second, with any error code.
  public var errorsPerSecond = 1.0
  /// `GroupLagGrowing` fires if a group's oldest unread event is older than this and the lag grows. Milliseconds.
  public var lagMilliseconds = 60_000.0
  /// `LongTransaction` fires if a transaction that holds readers back is older than this. Milliseconds.
  public var transactionMilliseconds: Int64 = 30_000
  /// `DiskSpace` fires if a broker has less free disk space than this. Bytes.
  public var diskFreeBytes: Int64 = 1 << 30
  /// `ControllerFlapping` fires if the controller changed this often within `controllerWindow`.
  public var controllerChanges = 4
  /// The period for counting changes of the controller. Milliseconds.
  public var controllerWindow: Int64 = 300_000
  /// By rule name: how long the problem must last before the alert fires, instead of the rule's own time. Milliseconds.
  public var firesAfter: [String: Int64] = [:]
  /// By rule name: how long the problem must be gone before it clears, instead of the rule's own time. Milliseconds.
  public var clearsAfter: [String: Int64] = [:]
  /// The number of cleared alerts to keep.
  public var historyMax = 200

  public init() {}
}
