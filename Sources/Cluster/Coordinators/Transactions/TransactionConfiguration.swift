import Primitives
import Settings

/// The coordinator's settings, with their names in `server.properties`.
package struct TransactionConfiguration: Sendable {
  /// `transaction.max.timeout.ms`.
  var maxTimeoutMs: Int
  /// `transaction.abort.timed.out.transaction.cleanup.interval.ms`.
  var timeoutCheckInterval: TimeSpan
  /// `transactional.id.expiration.ms`.
  var expirationMs: Int64
  /// `transaction.remove.expired.transaction.cleanup.interval.ms`.
  var expirationCheckInterval: TimeSpan
  /// `streamsocial.transactions.max.bytes`: the memory of all shards of a broker.
  var maxBytes: Int

  /// How long a request waits for the previous transaction's markers, for a load, or for its own record's replicas.
  /// After that it fails with an error that clients retry.
  static let requestTimeout = TimeSpan.seconds(2)
  /// How long after a transaction's end a shared connection still waits for its markers. They take a millisecond unless
  /// a broker has failed.
  static let sharedConnectionTimeout = TimeSpan.milliseconds(50)
  /// The pause after a failed append that no client will repeat.
  static let retryPause = TimeSpan.milliseconds(100)

  package init(_ settings: SettingSources) {
    maxTimeoutMs = settings.integer(.transactionMaxTimeoutMs)
    timeoutCheckInterval = settings.span(.transactionAbortTimedOutTransactionCleanupIntervalMs)
    expirationMs = Int64(settings.integer(.transactionalIDExpirationMs))
    expirationCheckInterval = settings.span(.transactionRemoveExpiredTransactionCleanupIntervalMs)
    maxBytes = settings.integer(.streamsocialTransactionsMaxBytes)
  }
}
