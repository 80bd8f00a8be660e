import Primitives
import Wire

/// A request that only the active controller can answer. Each conforms to this in the file that handles it.
public protocol ControllerRequest: RequestMessage {
  /// Handles the request. The response is sent only when the records that it wrote are committed.
  func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> Response
  /// The response in which every part of the request fails with this code.
  func failed(_ code: Int16, _ message: String) -> Response

  /// The number of things that the request names. Each may become a record.
  var itemCount: Int { get }
  /// Whether the request must not wait for others. Responses are sent in the order of requests, so it needs its own
  /// connection. It is answered at once unless it wrote records.
  static var isUrgent: Bool { get }
  /// The broker that sent the request about itself. Nil for requests of operators and clients.
  var sender: BrokerID? { get }
  /// How long the client waits for the response.
  var timeoutMs: Int32 { get }
  /// Clients with this version or a later one know THROTTLING_QUOTA_EXCEEDED.
  static var firstVersionWithQuotaError: Int16 { get }
}

extension ControllerRequest {
  public var itemCount: Int { 1 }
  public static var isUrgent: Bool { false }
  public var sender: BrokerID? { nil }
  public var timeoutMs: Int32 { 10_000 }
  public static var firstVersionWithQuotaError: Int16 { .max }

  /// How long a broker that has forwarded the request waits for the response.
  public var patience: TimeSpan { .milliseconds(Int64(min(max(timeoutMs, 1000), 60_000))) }

  /// The response to a request that names too many things.
  public func refusedForItsSize() -> Response {
    failed(ActiveController.tooLarge.code.rawValue, ActiveController.tooLarge.message)
  }

  /// The response in which every part of the request fails. `message` replaces the code's name.
  public func failed(_ error: ErrorCode, _ message: String? = nil) -> Response {
    failed(error.rawValue, message ?? error.name)
  }
}

/// Why a part of a request is not done.
struct Refusal: Error {
  var code = ErrorCode.invalidRequest
  var message: String
}
