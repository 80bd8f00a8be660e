import CMicroHTTPD

/// One request and its response, from the first line to the last byte. Use it only on the server's loop.
final class Exchange {
  enum Phase: Equatable {
    /// The target is known. Headers may still arrive.
    case opened
    /// The head was checked. The body arrives.
    case receiving
    /// A handler has the request, but has not answered yet. The connection is suspended.
    case handling
    /// The response was passed to libmicrohttpd.
    case answered
    /// The connection has ended.
    case gone
  }

  enum Answer {
    case response(HTTPResponse)
    case stream(any ResponseStream)
  }

  let server: HTTPServer
  /// Retains this exchange until it has ended.
  private unowned let visit: Visit
  private var connection: OpaquePointer { visit.connection }
  /// Nil if it is not valid UTF-8.
  private let target: String?
  private(set) var phase = Phase.opened
  private(set) var isHTTP10 = false
  private var answer: Answer?
  private var handler: HTTPServer.Handler?
  private var request: HTTPRequest?
  private var head: RequestHead?
  /// Why the body is rejected. The rest of it is read and discarded.
  private var bodyRefusal: HTTPResponse?
  /// How much this exchange adds to the server's totals: first the received body, then the response. Bytes.
  private var bodyBytes = 0
  private var answerBytes = 0
  /// CORS headers for pages of other sites that may read the response.
  private var sharingHeaders: [(name: String, value: String)] = []
  /// Whether the connection is suspended until `resume`.
  private var isSuspended = false

  init(server: HTTPServer, visit: Visit, target: String?) {
    self.server = server
    self.visit = visit
    self.target = target
  }

  // MARK: for libmicrohttpd

  /// Handles received data. The first call has the head, the next ones have pieces of the body, and the last one is
  /// empty.
  func received(method: String, isHTTP10: Bool, piece: UnsafeRawBufferPointer) -> MHD_Result {
    switch phase {
    case .opened:
      phase = .receiving
      visit.headArrived()
      self.isHTTP10 = isHTTP10
      return judgeHead(method)
    case .receiving where piece.isEmpty:
      if let bodyRefusal { answer = .response(bodyRefusal) }
      return answer == nil ? handle() : give()
    case .receiving: return append(piece)
    case .handling: return answer == nil ? suspend() : give()
    case .answered, .gone: return .NO
    }
  }

  private func judgeHead(_ method: String) -> MHD_Result {
    do throws(RequestHead.Malformed) {
      guard let target = target.flatMap({ server.targets.find($0) }) else {
        throw RequestHead.Malformed(reason: "the target cannot be decoded")
      }
      let head = try RequestHead(
        method: method, target: target, isHTTP10: isHTTP10, headers: requestHeaders(of: connection))
      let length = head.bodyBytes ?? 0
      var user: String?
      sharingHeaders = server.access.sharingHeaders(for: head)
      if let refusal = server.access.refusal(of: head, user: &user) {
        answer = .response(refusal)
      } else if length > server.limits.bodyBytes {
        answer = .response(Self.tooLarge)
      } else if head.hasBody, head.headers.contains(where: { Self.namesEncoding($0, server.limits) }) {
        answer = .response(Self.encoded(server.limits))
      } else {
        route(head, user)
      }
      // If there is a response already, the body is not read, so the connection must end after it.
      return answer != nil && head.hasBody ? give() : .YES
    } catch {
      var response = HTTPResponse.problem(400, "malformed", error.reason)
      response.headers.append(("Connection", "close"))
      answer = .response(response)
      return give()
    }
  }

  private static let tooLarge = HTTPResponse.problem(413, "too_large", "the body is too large")

  private static func namesEncoding(_ header: (name: String, value: String), _ limits: HTTPLimits) -> Bool {
    // Some clients put their character set here by mistake.
    header.name == "content-encoding" && !["", "identity", "utf-8", "utf8"].contains(header.value.lowercased())
      && !(limits.acceptsGzip && ["gzip", "x-gzip"].contains(header.value.lowercased()))
  }

  /// RFC 9110, 15.5.16.
  private static func encoded(_ limits: HTTPLimits) -> HTTPResponse {
    var response = HTTPResponse.problem(
      415, "unsupported_encoding",
      "this Content-Encoding is not supported; send the body uncompressed" + (limits.acceptsGzip ? " or with gzip" : ""))
    response.headers.append(("Accept-Encoding", limits.acceptsGzip ? "gzip" : "identity"))
    return response
  }

  private static var busy: HTTPResponse {
    var response = HTTPResponse.problem(429, "busy", "the server is busy; try again in a second")
    response.headers.append(("Retry-After", "1"))
    return response
  }

  private func route(_ head: RequestHead, _ user: String?) {
    switch server.router.find(head.method, head.target.segments) {
    case .found(let handler, let parameters):
      (self.handler, self.head) = (handler, head)
      request = HTTPRequest(
        method: head.method, path: "/" + head.target.segments.joined(separator: "/"), query: head.target.query,
        headers: head.headers, parameters: parameters, user: user)
    case .methodNotAllowed(let allow):
      var response = HTTPResponse.problem(405, "method_not_allowed", "this path supports \(allow)")
      response.headers.append(("Allow", allow))
      answer = .response(response)
    case .notFound: answer = .response(.problem(404, "not_found", "this path does not exist"))
    }
  }

  private func append(_ piece: UnsafeRawBufferPointer) -> MHD_Result {
    visit.received(piece.count)
    guard answer == nil else { return .YES }
    if bodyRefusal == nil {
      if bodyBytes + piece.count > server.limits.bodyBytes {
        bodyRefusal = Self.tooLarge
      } else if server.bodyBytes + piece.count > server.limits.allBodiesBytes {
        bodyRefusal = Self.busy
      }
    }
    if bodyRefusal != nil {
      // No response can be sent while the body arrives. So the rest of it is read and discarded, up to a limit.
      forgetBody()
      forgotten += piece.count
      return forgotten > 4 * server.limits.bodyBytes ? .NO : .YES
    }
    request?.body.append(contentsOf: piece)
    bodyBytes += piece.count
    server.bodyBytes += piece.count
    return .YES
  }

  private func forgetBody() {
    request?.body = []
    server.bodyBytes -= bodyBytes
    bodyBytes = 0
  }

  private var forgotten = 0

  private func handle() -> MHD_Result {
    guard let handler, let request else { return .NO }
    self.handler = nil
    self.request = nil
    phase = .handling
    visit.waitsForServer()
    server.bodyBytes -= bodyBytes
    bodyBytes = 0
    handler(request, HTTPResponder(self))
    if phase == .gone { return .NO }
    return answer == nil ? suspend() : give()
  }

  private func give() -> MHD_Result {
    guard let answer, phase != .gone else { return .NO }
    phase = .answered
    switch answer {
    case .response(var response):
      // The library keeps a copy until the client has received it.
      self.answer = nil
      reserveRoom(for: &response)
      response.headers += sharingHeaders
      // The server is stopping. The client must open a new connection for its next request.
      if server.isFinishing { response.headers.append(("Connection", "close")) }
      return queue(response, on: connection)
    case .stream(let stream): return queue(stream, headers: sharingHeaders, on: connection)
    }
  }

  /// Counts the response's memory, and starts the client's deadline for receiving it.
  private func reserveRoom(for response: inout HTTPResponse) {
    if !server.hasRoom(forAnswer: response.body.count) { response = Self.busy }
    answerBytes = response.body.count
    server.answerBytes += answerBytes
    visit.answers(answerBytes, now: server.loop.wokenAt)
  }

  func suspend() -> MHD_Result {
    if !isSuspended {
      isSuspended = true
      MHD_suspend_connection(connection)
    }
    return .YES
  }

  func resume() {
    guard isSuspended, phase != .gone else { return }
    isSuspended = false
    MHD_resume_connection(connection)
    server.wake()
  }

  /// Called when the request is complete or its connection has ended.
  func ended() {
    guard phase != .gone else { return }
    phase = .gone
    forgetBody()
    server.answerBytes -= answerBytes
    handler = nil
    request = nil
    if case .stream(let stream) = answer { stream.ended() }
    answer = nil
  }

  /// An event stream may last longer than its token is valid.
  func endStreamIfRefused() {
    guard case .stream(let stream) = answer, let head, server.access.refusal(of: head) != nil else { return }
    if stream is PaddedResponse { return }
    stream.ended()
    resume()
  }

  // MARK: for handlers

  /// Sets the answer, unless there already is one. Returns whether it was set.
  @discardableResult
  func take(_ answer: Answer) -> Bool {
    if case .stream(let stream) = self.answer, let padded = stream as? PaddedResponse, padded.awaitsBody,
      case .response(var response) = answer
    {
      reserveRoom(for: &response)
      padded.complete(with: response)
      return true
    }
    guard self.answer == nil, phase == .handling else { return false }
    self.answer = answer
    resume()
    return true
  }
}
