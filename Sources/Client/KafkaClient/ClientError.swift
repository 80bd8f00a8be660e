import CRDKafka
import Libc
import Primitives
import TLS

/// An error from librdkafka, with its text.
public struct ClientError: Error, Equatable, Sendable, CustomStringConvertible {
  /// librdkafka's error code. Negative codes are its own, others are Kafka's.
  public var code: Int32
  public var description: String

  public init(code: Int32, _ description: String) {
    self.code = code
    self.description = description
  }

  init(_ code: rd_kafka_resp_err_t, doing action: String) {
    self.init(code: code.rawValue, action + ": " + String(cString: rd_kafka_err2str(code)))
  }

  static let hasEnded = ClientError(code: RD_KAFKA_RESP_ERR__DESTROY.rawValue, "the client was closed")
  static let cancelled = ClientError(code: RD_KAFKA_RESP_ERR__INTR.rawValue, "the task was cancelled")

  /// The cause of an error, for `switch`.
  public enum Cause: Equatable, Sendable {
    /// A broker answered with one of Kafka's error codes.
    case refused(ErrorCode)
    /// There was no answer in time. A record may have been written nevertheless.
    case timedOut
    /// The login or the TLS handshake failed.
    case authenticationFailed
    /// A setting or an argument is wrong.
    case invalidArgument
    /// The task was cancelled. A record may have been written nevertheless.
    case cancelled
    /// The client was closed.
    case closed
    /// Another error of librdkafka; see `code`.
    case other
  }

  public var cause: Cause {
    if Self.isTimeout(code) { return .timedOut }
    switch rd_kafka_resp_err_t(code) {
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC, RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
      return .refused(.unknownTopicOrPartition)
    case RD_KAFKA_RESP_ERR__AUTHENTICATION, RD_KAFKA_RESP_ERR__SSL: return .authenticationFailed
    case RD_KAFKA_RESP_ERR__INVALID_ARG: return .invalidArgument
    case RD_KAFKA_RESP_ERR__INTR: return .cancelled
    case RD_KAFKA_RESP_ERR__DESTROY, RD_KAFKA_RESP_ERR__PURGE_QUEUE, RD_KAFKA_RESP_ERR__PURGE_INFLIGHT: return .closed
    default: return code > 0 ? .refused(ErrorCode(failure: Int16(clamping: code)) ?? .unknownServerError) : .other
    }
  }

  /// Whether the code means a timeout.
  public static func isTimeout(_ code: Int32) -> Bool {
    code == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT.rawValue || code == RD_KAFKA_RESP_ERR__TIMED_OUT.rawValue
      || code == RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT.rawValue
  }

  /// librdkafka's name of a code, such as `_MSG_TIMED_OUT`.
  public static func name(of code: Int32) -> String {
    String(cString: rd_kafka_err2name(rd_kafka_resp_err_t(code)))
  }
}

extension rd_kafka_resp_err_t {
  /// Whether one broker does not answer. librdkafka then uses the others, and reports another error if none is left.
  var concernsOneBroker: Bool { self == RD_KAFKA_RESP_ERR__TRANSPORT || self == RD_KAFKA_RESP_ERR__TIMED_OUT }
}

/// One setting of a client, with librdkafka's name.
public struct ClientSetting: Sendable, Equatable {
  public var name: String
  public var value: String

  public init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }
}

/// Builds librdkafka's configuration.
enum ClientConfiguration {
  /// The result must be given to `rd_kafka_new`, which frees it.
  static func make(_ settings: [ClientSetting], _ security: ClientSecurity) throws(ClientError) -> OpaquePointer {
    guard TLSContext.openSSLIsReady, let configuration = rd_kafka_conf_new() else {
      throw ClientError(code: -1, "no memory for a client")
    }
    var text = [CChar](repeating: 0, count: 512)
    for setting in security.settings + settings {
      if rd_kafka_conf_set(configuration, setting.name, setting.value, &text, text.count) != RD_KAFKA_CONF_OK {
        rd_kafka_conf_destroy(configuration)
        throw ClientError(code: -186, String(nullTerminated: text))
      }
    }
    return configuration
  }

  /// Creates the client. The configuration is freed in any case. `own`: the settings that the caller has chosen.
  static func client(
    _ type: rd_kafka_type_t, _ configuration: OpaquePointer, _ security: ClientSecurity, own: [ClientSetting]
  ) throws(ClientError) -> OpaquePointer {
    var text = [CChar](repeating: 0, count: 512)
    let client = LibraryEncryption.following(security, unless: own) {
      rd_kafka_new(type, configuration, &text, text.count)
    }
    guard let client else {
      rd_kafka_conf_destroy(configuration)
      throw ClientError(code: rd_kafka_last_error().rawValue, String(nullTerminated: text))
    }
    LibraryLogins.add(client, security)
    return client
  }
}
