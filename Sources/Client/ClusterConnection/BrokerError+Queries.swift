import ClusterQueries
import KafkaClient

extension QueryError {
  /// A failure of a real connection.
  package init(_ error: BrokerError) {
    let kind: Kind = if case .unsupported = error { .unsupported } else { error.maySoonPass ? .passing : .refused }
    self.init(kind, "\(error)", cause: .link(error, brief: error.brief))
  }
}

extension BrokerError {
  /// The same failure as the client library throws it, so that commands explain both alike.
  package init(_ error: QueryError) {
    switch error.cause {
    case .link(let original as BrokerError, _): self = original
    case .answer(let code, let message): self = .refused(code: code, message: message)
    default: self = .refused(code: .brokerNotAvailable, message: error.description)
    }
  }
}
