import JSON
import Primitives
import WebClient

/// The address of a schema registry with Confluent's REST API, and how to authenticate there.
package struct RegistryAccess: Sendable {
  /// A schema could not be loaded.
  struct Failure: Error {
    enum Cause {
      /// The record names a schema that does not exist, or that cannot be used.
      case record
      /// The registry has not delivered this schema.
      case request
      /// Requests for other schemas would fail, too.
      case registry
    }

    var reason: String
    var cause: Cause
  }

  /// The `error_code` with which Confluent's API says that no schema has an id.
  private static let schemaNotFound = 40403
  private static let timeout = Duration.seconds(5)

  /// Without user and password, so it may be shown.
  package let url: String
  /// Gives the present value of the header `Authorization`.
  package var authorization: (@Sendable () -> String)?
  /// A file with trusted certificates (PEM), instead of the system's.
  package var authorities: String?
  package var clientCertificate: WebRequest.ClientCertificate?
  private let connections = WebConnections()

  /// Nil unless the text has the form `http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH]`.
  package init?(url text: String) {
    guard let scheme = ["http://", "https://"].first(where: text.lowercased().hasPrefix) else { return nil }
    var rest = text.dropFirst(scheme.count)
    // The last @ counts, because generated passwords often have a slash that nobody has escaped.
    if let at = rest.lastIndex(of: "@") {
      let escaped = String(rest[..<at]).replacing("+", with: "%2B")
      guard let credentials = WebText.decoded(formValue: escaped) else { return nil }
      authorization = { Self.basic(Array(credentials.utf8)) }
      rest = rest[at...].dropFirst()
    }
    while rest.last == "/" { rest.removeLast() }
    guard !rest.isEmpty, rest.first != "/", !rest.contains(where: { $0.isWhitespace || "?#,".contains($0) }) else {
      return nil
    }
    url = scheme + rest
  }

  /// The `Authorization` for `USER:PASSWORD`.
  package static func basic(_ credentials: [UInt8]) -> String { "Basic \(Base64.text(credentials))" }

  /// Blocks the calling thread.
  func get(_ path: String) throws(Failure) -> JSON {
    var request = WebRequest(url: "\(url)/\(path)", patience: Self.timeout)
    request.headers = ["Accept: application/vnd.schemaregistry.v1+json, application/json"]
    if let authorization { request.headers.append("Authorization: \(authorization())") }
    request.authorities = authorities
    request.clientCertificate = clientCertificate
    request.answerBytesMax = 8 << 20
    let answer: WebRequest.Answer
    do { answer = try request.send(over: connections) } catch {
      throw Failure(reason: "no answer from the registry \(url): \(error.reason)", cause: .registry)
    }
    let json = try? JSON(parsing: String(decoding: answer.body, as: UTF8.self))
    if answer.status == 200, let json { return json }
    let isUnknown = json?["error_code"]?.integer == Self.schemaNotFound
    throw Failure(
      reason: "the registry \(url) answered \(answer.status): \(Self.explanation(of: answer, json))",
      cause: isUnknown ? .record : [401, 429].contains(answer.status) ? .registry : .request)
  }

  private static func explanation(of answer: WebRequest.Answer, _ json: JSON?) -> String {
    if answer.status == 401 { return "it needs valid credentials. See docs/guides/schemas.md" }
    if let message = json?["message"]?.string { return String(message.prefix(200)) }
    return answer.interruption ?? "this is not the response of a schema registry. Check the URL"
  }
}
