import CRDKafka

/// Why a transaction failed, and what to do next.
public struct TransactionError: Error, Equatable, Sendable, CustomStringConvertible {
  public enum Kind: Sendable {
    /// Readers see nothing of the transaction. Run it again.
    case aborted
    /// Readers see nothing of the transaction, and it would fail again: a record is too large, or a right is missing.
    /// The producer can run other transactions.
    case rejected
    /// The brokers did not answer the commit in time. Call `finishCommit()` to learn the result.
    case undecided
    /// Another producer has taken the transactional id, or an operator or the timeout has ended the transaction. This
    /// producer is useless now. If it was committing, the result is unknown.
    case fenced
    /// Another permanent error, with the same consequences.
    case final
  }

  public var kind: Kind
  public var error: ClientError

  public var description: String {
    switch kind {
    case .aborted: "the transaction was aborted: \(error)"
    case .rejected: "the transaction was rejected: \(error)"
    case .undecided: "the commit has no result yet: \(error)"
    case .fenced: "another producer has the transactional id, or the transaction was ended for this one: \(error)"
    case .final: "the producer cannot continue: \(error)"
    }
  }

  init(_ kind: Kind, _ error: ClientError) {
    self.kind = kind
    self.error = error
  }

  /// After this error, the transaction must be aborted.
  init(aborting error: ClientError) {
    switch error.cause {
    case .invalidArgument, .refused(.messageTooLarge), .refused(.recordListTooLarge), .refused(.invalidRecord),
      .refused(.invalidTimestamp), .refused(.invalidTopicException), .refused(.unknownTopicOrPartition),
      .refused(.policyViolation), .refused(.topicAuthorizationFailed), .refused(.groupAuthorizationFailed):
      self.init(.rejected, error)
    default: self.init(.aborted, error)
    }
  }

  /// After this error, the producer is useless.
  init(permanent error: ClientError) {
    let fencing = [
      RD_KAFKA_RESP_ERR__FENCED, RD_KAFKA_RESP_ERR_PRODUCER_FENCED, RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH,
    ]
    self.init(fencing.contains(rd_kafka_resp_err_t(error.code)) ? .fenced : .final, error)
  }

  /// Takes over an error of librdkafka's functions for transactions. One that allows a retry is `undecided`.
  init(taking failure: OpaquePointer) {
    defer { rd_kafka_error_destroy(failure) }
    let error = ClientError(
      code: rd_kafka_error_code(failure).rawValue, String(cString: rd_kafka_error_string(failure)))
    if rd_kafka_error_is_fatal(failure) != 0 {
      self.init(permanent: error)
    } else if rd_kafka_error_is_retriable(failure) != 0, rd_kafka_error_txn_requires_abort(failure) == 0 {
      self.init(.undecided, error)
    } else {
      self.init(aborting: error)
    }
  }

  /// The program has called something at the wrong time.
  static func misuse(_ text: String) -> TransactionError {
    TransactionError(.rejected, ClientError(code: RD_KAFKA_RESP_ERR__INVALID_ARG.rawValue, text))
  }

  var isPermanent: Bool { kind == .fenced || kind == .final }
}
