import Primitives

/// A file of a web page that is part of the binary.
public struct HTTPAsset: Sendable {
  public let path: String
  public let contentType: String
  public let body: [UInt8]
  /// Computed from the content, so browsers can keep a cached file that has not changed in a new version.
  public let entityTag: String
  /// More headers of its response. They replace the server's usual ones.
  public var headers: [(name: String, value: String)] = []

  public init(path: String, contentType: String, body: [UInt8]) {
    self.path = path
    self.contentType = contentType
    self.body = body
    var hash = ContentHash()
    hash.add(body)
    entityTag = "\"" + String(hash.value, radix: 16) + "\""
  }

  func response(to request: HTTPRequest) -> HTTPResponse {
    let headers = [("Content-Type", contentType), ("ETag", entityTag), ("Cache-Control", "no-cache")] + headers
    let isKnown = request.header("if-none-match").map { given in
      given.split(separator: ",").contains { candidate in
        var tag = candidate.drop { $0 == " " }
        while tag.last == " " { tag.removeLast() }
        if tag.hasPrefix("W/") { tag = tag.dropFirst(2) }
        return tag == "*" || tag == entityTag
      }
    }
    if isKnown == true { return HTTPResponse(status: 304, headers: headers) }
    return HTTPResponse(headers: headers, body: body)
  }
}
