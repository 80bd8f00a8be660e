import Primitives

/// The reason why a broker did not answer or rejected a request.
public enum BrokerError: Error, Equatable, Sendable, CustomStringConvertible {
  /// No program listens at this address. Unlike silence, this is certain.
  case connectionRefused(address: String)
  /// No connection for another reason: unknown host, no route.
  case unreachable(address: String, reason: String)
  /// The connection broke, or the other side closed it.
  case disconnected(address: String)
  case timedOut(address: String)
  /// The answer does not follow Kafka's protocol.
  case malformed(address: String, reason: String)
  /// The broker does not support this request in any version that we know.
  case unsupported(api: String)
  /// The broker answered with one of Kafka's error codes.
  case refused(code: ErrorCode, message: String)
  /// The task was cancelled. A request may have been carried out nevertheless.
  case cancelled

  public var description: String {
    switch self {
    case .connectionRefused(let address): "cannot reach \(address): Connection refused"
    case .unreachable(let address, let reason): "cannot reach \(address): \(reason)"
    case .disconnected(let address): "\(address) closed the connection"
    case .timedOut(let address): "\(address) did not answer in time"
    case .malformed(let address, let reason):
      "\(address) answered with something that is not Kafka's protocol: \(reason)"
    case .unsupported(let api): "the broker does not support \(api)"
    case .refused(let code, let message): message.isEmpty || message == code.name ? code.name : "\(code.name): \(message)"
    case .cancelled: "the task was cancelled"
    }
  }

  /// The reason without the address.
  package var brief: String {
    switch self {
    case .connectionRefused: "connection refused"
    case .unreachable(_, let reason): reason.lowercased()
    case .disconnected: "closed the connection"
    case .timedOut: "no answer in time"
    case .malformed(_, let reason): "not Kafka's protocol: \(reason)"
    case .unsupported, .refused, .cancelled: description
    }
  }

  /// Whether it is certain that no broker runs at this address.
  package var meansNobodyThere: Bool { if case .connectionRefused = self { true } else { false } }

  /// Whether a broker did not answer at the address that the cluster named for it.
  package var concernsAdvertisedAddress: Bool {
    if case .unreachable(let address, _) = self { address.contains(Self.advertised) } else { false }
  }

  static let advertised = "at its advertised address"
  static let slowLogin = "authentication timed out; brokers delay it after wrong passwords"

  /// Whether a retry may help, perhaps with another broker.
  package var maySoonPass: Bool {
    switch self {
    case .connectionRefused, .unreachable, .disconnected, .timedOut: true
    case .refused(code: .unknownTopicOrPartition, _): false
    case .refused(let code, _): code.isRetriable
    case .malformed, .unsupported, .cancelled: false
    }
  }

  /// Throws `refused` unless the code is NONE.
  package static func check(_ code: Int16, _ message: String?) throws(BrokerError) {
    if let error = ErrorCode(failure: code) { throw .refused(code: error, message: message ?? "") }
  }
}

extension ErrorCode {
  /// Nil for NONE. An unknown code becomes UNKNOWN_SERVER_ERROR, as in Kafka's clients.
  init?(failure code: Int16) {
    if code == 0 { return nil }
    self = ErrorCode(rawValue: code) ?? .unknownServerError
  }
}
