/// The head of a request. Rejects heads that two programs could interpret differently (request smuggling; RFC 9112,
/// 11.2).
struct RequestHead {
  var method: HTTPMethod
  var target: RequestTarget
  /// With names in lower case.
  var headers: [(name: String, value: String)]
  /// Nil for a chunked body, whose length is not known.
  var bodyBytes: Int?
  var isHTTP10: Bool

  var hasBody: Bool { bodyBytes != 0 }

  /// A header's value. Nil if the header is missing or occurs more than once.
  func only(_ name: String) -> String? {
    let found = headers.filter { $0.name == name }
    return found.count == 1 ? found[0].value : nil
  }

  func first(_ name: String) -> String? { headers.first { $0.name == name }?.value }

  /// An error in the head. The request must get status 400, and the connection must be closed.
  struct Malformed: Error, Equatable { var reason: String }

  init(
    method: String, target: RequestTarget, isHTTP10: Bool = false, headers raw: [(name: String, value: String)]
  ) throws(Malformed) {
    self.isHTTP10 = isHTTP10
    self.method = HTTPMethod(method)
    self.target = target
    headers = []
    for header in raw {
      guard !header.name.isEmpty, header.name.utf8.allSatisfy(Self.isTokenByte) else {
        throw Malformed(reason: "a header's name contains invalid characters")
      }
      guard header.value.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7f || $0 == 0x09 }) else {
        throw Malformed(reason: "a header's value contains control characters")
      }
      headers.append((header.name.lowercased(), header.value))
    }
    let lengths = headers.filter { $0.name == "content-length" }
    let codings = headers.filter { $0.name == "transfer-encoding" }
    guard lengths.count <= 1 else { throw Malformed(reason: "there is more than one Content-Length") }
    guard codings.isEmpty || lengths.isEmpty else {
      throw Malformed(reason: "there are both Content-Length and Transfer-Encoding")
    }
    if let length = lengths.first {
      guard !length.value.isEmpty, length.value.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
        throw Malformed(reason: "Content-Length is not a number")
      }
      // A number that does not fit into an Int exceeds every limit.
      bodyBytes = Int(length.value) ?? .max
    } else if let coding = codings.first {
      guard codings.count == 1, coding.value.lowercased() == "chunked" else {
        throw Malformed(reason: "the only supported Transfer-Encoding is chunked")
      }
      bodyBytes = nil
    } else {
      bodyBytes = 0
    }
    let hosts = headers.count { $0.name == "host" }
    guard hosts == 1 || hosts == 0 && isHTTP10 else { throw Malformed(reason: "exactly one Host is required") }
    // HAProxy's health check, unless it is told a method. It wants to know the status that GET would have.
    if hosts == 0, self.method == .options { self.method = .get }
  }

  /// `tchar` of RFC 9110, 5.6.2.
  private static func isTokenByte(_ byte: UInt8) -> Bool {
    switch byte {
    case 0x30...0x39, 0x41...0x5a, 0x61...0x7a: true
    default: "!#$%&'*+-.^_`|~".utf8.contains(byte)
    }
  }
}
