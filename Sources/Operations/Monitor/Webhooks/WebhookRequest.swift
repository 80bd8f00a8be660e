import Signatures
import WebClient

/// One try of a delivery.
///
/// Additional headers are `X-StreamSocial-Delivery` (the same for every try), `X-StreamSocial-Timestamp` (the time of
/// this try in seconds since 1970) and, with a key, `X-StreamSocial-Signature: sha256=…`. The signature is the
/// HMAC-SHA256 (RFC 2104), in hex, of the timestamp, a full stop and the body. Receivers should compare it in constant
/// time and reject old timestamps.
struct WebhookRequest: Sendable {
  enum Outcome: Sendable, Equatable {
    case accepted
    /// The receiver rejected it finally: 3xx and 4xx, except 408 (timeout) and 429 (too many requests).
    case refused(String)
    /// Another try may succeed.
    case failed(String)
  }

  var target: WebhookTarget
  var delivery: WebhookDelivery
  var key: @Sendable () -> [UInt8]
  /// A file with trusted certificates (PEM), instead of the system's.
  var authorities: String?

  /// Blocks the calling thread until the receiver has answered. `wall`: milliseconds since 1970.
  func post(at wall: Int64, within patience: Duration) -> Outcome {
    var request = WebRequest(url: target.origin + target.path, patience: patience)
    request.headers = headers(at: wall)
    request.body = delivery.body
    request.authorities = authorities
    do throws(WebRequest.Failure) {
      return Self.outcome(try request.send().status)
    } catch {
      return .failed(error.reason)
    }
  }

  private func headers(at wall: Int64) -> [String] {
    let timestamp = "\(wall / 1_000)"
    var headers = [
      "Content-Type: application/json", "Connection: close", "X-StreamSocial-Delivery: \(delivery.id)",
      "X-StreamSocial-Timestamp: \(timestamp)",
    ]
    if case let key = key(), !key.isEmpty {
      headers.append("X-StreamSocial-Signature: sha256=\(Self.signature(timestamp, delivery.body, key: key))")
    }
    return headers
  }

  static func outcome(_ status: Int) -> Outcome {
    switch status {
    case 200..<300: .accepted
    case 408, 429: .failed("it answers \(status)")
    case 300..<500: .refused("it answers \(status)")
    default: .failed("it answers \(status)")
    }
  }

  /// Hexadecimal, 64 digits.
  static func signature(_ timestamp: String, _ body: [UInt8], key: [UInt8]) -> String {
    Signature.of(Array(timestamp.utf8) + [UInt8(ascii: ".")] + body, key: key)
  }
}
