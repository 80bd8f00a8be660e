/// The canary's topic, interval and timeouts.
public struct CanarySettings: Sendable, Equatable {
  /// Created if it does not exist: one partition led by each broker, three replicas, a retention of ten minutes.
  public var topic = "streamsocial-canary"
  /// The time between two rounds of one broker, in milliseconds. With more than twelve brokers it is five times as long.
  public var interval: Int64 = 1_000
  /// A round that takes longer counts as failed. Milliseconds.
  public var patience: Int64 = 800
  /// The timeout of a request. Milliseconds.
  public var requestTimeout: Int64 = 10_000

  public init() {}
}
