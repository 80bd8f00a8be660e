import JSON

/// A response. The server adds the security headers, `Date` and the length.
public struct HTTPResponse: Sendable {
  public var status: Int
  /// Additional headers. One with a control character in its value is omitted, because it could forge other headers.
  public var headers: [(name: String, value: String)]
  public var body: [UInt8]

  public init(status: Int = 200, headers: [(name: String, value: String)] = [], body: [UInt8] = []) {
    self.status = status
    self.headers = headers
    self.body = body
  }

  /// UTF-8 text. Set `contentType` for other text formats, such as Prometheus's.
  public static func text(
    _ text: String, status: Int = 200, contentType: String = "text/plain; charset=utf-8"
  ) -> HTTPResponse {
    HTTPResponse(status: status, headers: [("Content-Type", contentType)], body: Array(text.utf8))
  }

  /// JSON that is already encoded.
  public static func json(_ body: [UInt8], status: Int = 200) -> HTTPResponse {
    HTTPResponse(status: status, headers: [("Content-Type", "application/json")], body: body)
  }

  /// An error as JSON: `{"error": {"code", "message"}}`. The code is for programs, the message for people.
  public static func problem(_ status: Int, _ code: String, _ message: String) -> HTTPResponse {
    var writer = JSONWriter()
    writer.value(["error": ["code": code.json, "message": message.json]])
    return .json(writer.bytes, status: status)
  }
}
