/// A consumer of the social platform, with information that its group's commits do not contain.
public struct ConsumerView: Codable, Sendable, Equatable {
  /// What users get when they read its results.
  public enum Results: String, Codable, Sendable { case current, stale, unreadable }

  /// The `state` of a consumer on another machine.
  public static let elsewhere = "unknown"

  public var name: String
  /// Its consumer group. Absent if no gateway has named it.
  public var group: String?
  /// The state of its process: running, starting, paused, stopped, unknown.
  public var state: String
  /// According to a gateway's probe. Absent if no gateway answers.
  public var results: Results?
  /// The age of the oldest event that its results lack. Unlike `lagMilliseconds`, it does not depend on commits.
  public var behindMilliseconds: Double?
  /// Events that are not in its results yet, according to its committed offsets.
  public var lag: Int64?
  /// The age of the oldest of these events. Milliseconds.
  public var lagMilliseconds: Double?
  /// Records that it set aside because they are not valid events. Absent if its results cannot be read.
  public var setAside: Int64?
  /// Errors that the consumer reported, and crashes of its process.
  public var errors: Int
  /// The current error.
  public var trouble: String?

  public init(name: String, state: String, setAside: Int64? = nil, errors: Int = 0, trouble: String? = nil) {
    self.name = name
    self.state = state
    self.setAside = setAside
    self.errors = errors
    self.trouble = trouble
  }

  func adding(_ group: GroupView?) -> ConsumerView {
    var view = self
    view.lag = group?.lag
    view.lagMilliseconds = group?.lagMilliseconds
    return view
  }
}
