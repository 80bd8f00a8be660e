/// A file of a web page that is part of the binary.
public struct HTTPAsset: Sendable {
  public let path: String
  public let contentType: String
  public let body: [UInt8]
  /// Computed from the content, so browsers can keep a cached file that has not changed in a new version.
  public let entityTag: String

  public init(path: String, contentType: String, body: [UInt8]) {
    self.path = path
    self.contentType = contentType
    self.body = body
    // FNV-1a (64 bits). It distinguishes versions of our own files, so it need not resist attacks.
    let hash = body.reduce(0xcbf2_9ce4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    entityTag = "\"" + String(hash, radix: 16) + "\""
  }

  func response(to request: HTTPRequest) -> HTTPResponse {
    let headers = [("Content-Type", contentType), ("ETag", entityTag), ("Cache-Control", "no-cache")]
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
