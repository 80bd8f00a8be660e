import HTTPServer

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// An error of the API: `{"error": {"code", "message", "next"?}}`.
struct APIError: Error {
  var status: Int
  var code: String
  var message: String
  /// What to do next.
  var next: String?

  init(_ status: Int, _ code: String, _ message: String, next: String? = nil) {
    self.status = status
    self.code = code
    self.message = message
    self.next = next
  }

  var response: HTTPResponse {
    struct Body: Encodable {
      struct Details: Encodable {
        var code: String
        var message: String
        var next: String?
      }
      var error: Details
    }
    return .encoding(Body(error: .init(code: code, message: message, next: next)), status: status)
  }
}

extension HTTPResponse {
  /// A response with a value as JSON. It must not be cached, because it is outdated after a second.
  static func encoding(_ value: some Encodable, status: Int = 200) -> HTTPResponse {
    guard let body = APIJSON.bytes(value) else {
      return .problem(500, "not_encodable", "the answer cannot be written as JSON")
    }
    var response = HTTPResponse.json(body, status: status)
    response.headers.append(("Cache-Control", "no-store"))
    return response
  }

  static var done: HTTPResponse { HTTPResponse(status: 204) }
}

enum APIJSON {
  /// Nil only if the value has a number that JSON does not support, which never happens in the model.
  static func bytes(_ value: some Encodable) -> [UInt8]? {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.withoutEscapingSlashes]
    return (try? encoder.encode(value)).map { Array($0) }
  }

  static func decode<Value: Decodable>(_ type: Value.Type, from body: [UInt8]) throws(APIError) -> Value {
    do { return try JSONDecoder().decode(type, from: Data(body)) } catch {
      throw APIError(
        400, "bad_body", "the body does not have the expected JSON format", next: "see docs/reference/dashboard-api.md")
    }
  }
}
