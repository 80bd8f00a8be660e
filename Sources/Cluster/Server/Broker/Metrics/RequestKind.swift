import Wire

/// A kind of request as in Kafka's RequestMetrics: an API, but Fetch has two kinds, for consumers and for followers.
struct RequestKind: Hashable, Sendable {
  let index: UInt8

  init(_ api: ApiKey) { index = UInt8(truncatingIfNeeded: api.rawValue) }
  private init(index: UInt8) { self.index = index }

  /// A consumer's Fetch. Every Fetch has this kind until its handler finds that it is a follower's.
  static let consumerFetch = RequestKind(.fetch)
  /// A Fetch of a follower or of the quorum.
  static let followerFetch = RequestKind(index: 127)
  static let count = 128

  /// Whether the request stays in memory until it is answered. A Produce does not, because its batches are in the log
  /// by then.
  var keepsRequest: Bool { self != RequestKind(.produce) }

  /// Whether brokers send it for all their clients. Quotas do not apply then.
  var isBetweenBrokers: Bool {
    self == .followerFetch || self == RequestKind(.addPartitionsToTxn) || self == RequestKind(.writeTxnMarkers)
      || (RequestKind(.initializeShareGroupState).index...RequestKind(.readShareGroupStateSummary).index).contains(index)
  }

  /// Kafka's name, `Produce`, `FetchConsumer`, `FetchFollower`.
  var name: String {
    switch self {
    case .consumerFetch: "FetchConsumer"
    case .followerFetch: "FetchFollower"
    default: ApiKey(rawValue: Int16(index))?.name ?? "\(index)"
    }
  }
}
