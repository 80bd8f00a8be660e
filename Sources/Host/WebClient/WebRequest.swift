import CCurl
import Libc

/// One HTTP request with libcurl, on a new connection.
///
/// With `https://` the certificate must be valid for the name in the URL, and signed by the system's authorities or by
/// those in `authorities`. This check cannot be turned off. Redirects are not followed.
package struct WebRequest: Sendable {
  package struct Answer: Equatable, Sendable {
    package var status: Int
    package var body: [UInt8] = []
    /// libcurl's error, if the body is incomplete.
    package var interruption: String?
  }

  /// There was no response with a status.
  package struct Failure: Error, Equatable {
    /// libcurl's error.
    package var reason: String
    package var isTimeout = false
    package var isRefusal = false
  }

  var url: String
  /// The timeout for the whole request.
  var patience: Duration
  package var headers: [String] = []
  /// The body of a POST. Nil for a GET.
  package var body: [UInt8]?
  /// A file with trusted certificates (PEM), instead of the system's.
  package var authorities: String?
  /// Whether to use proxies from the environment, like curl (`https_proxy`, `no_proxy`).
  package var usesProxies = true
  /// The rest of a longer response body is ignored.
  package var answerBytesMax = 64 << 10

  package init(url: String, patience: Duration) {
    self.url = url
    self.patience = patience
  }

  private struct Received {
    var bytes: [UInt8] = []
    var max: Int
  }

  /// Blocks the calling thread until the response is complete.
  package func send() throws(Failure) -> Answer {
    guard Self.isReady, let handle = curl_easy_init() else { throw Failure(reason: "libcurl cannot start") }
    defer { curl_easy_cleanup(handle) }
    var list: UnsafeMutablePointer<curl_slist>?
    defer { curl_slist_free_all(list) }
    for header in headers + ["Expect:"] {
      guard let longer = curl_slist_append(list, header) else { throw Failure(reason: "out of memory") }
      list = longer
    }
    var received = Received(max: answerBytesMax)
    var message = [CChar](repeating: 0, count: Int(CURL_ERROR_SIZE))
    let code = (body ?? []).withUnsafeBytes { body in
      withUnsafeMutablePointer(to: &received) { received in
        message.withUnsafeMutableBufferPointer { message in
          set(up: handle, list, body, received, message.baseAddress) ?? curl_easy_perform(handle)
        }
      }
    }
    let words =
      code == CURLE_OK
      ? nil : message.first == 0 ? String(cString: curl_easy_strerror(code)) : String(nullTerminated: message)
    let status = ccurl_status(handle)
    // If there is a status, it is valid even if the body is too long or late.
    guard status >= 200 else {
      throw Failure(
        reason: words ?? "no answer", isTimeout: code == CURLE_OPERATION_TIMEDOUT,
        isRefusal: code == CURLE_COULDNT_CONNECT)
    }
    return Answer(status: status, body: received.bytes, interruption: words)
  }

  /// The first option that libcurl rejected, if any.
  private func set(
    up handle: UnsafeMutableRawPointer, _ headers: UnsafeMutablePointer<curl_slist>?, _ body: UnsafeRawBufferPointer,
    _ received: UnsafeMutablePointer<Received>, _ message: UnsafeMutablePointer<CChar>?
  ) -> CURLcode? {
    let milliseconds = Int(min(patience / .milliseconds(1), Double(Int32.max)))
    var codes = [
      ccurl_set_text(handle, CURLOPT_URL, url), ccurl_set_web_only(handle),
      ccurl_set_pointer(handle, CURLOPT_ERRORBUFFER, message),
      ccurl_set_pointer(handle, CURLOPT_HTTPHEADER, headers),
      ccurl_set_text(handle, CURLOPT_USERAGENT, "streamsocial-monitor"),
      ccurl_set_number(handle, CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1)),
      ccurl_set_number(handle, CURLOPT_FOLLOWLOCATION, 0),
      ccurl_set_number(handle, CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2)),
      ccurl_set_number(handle, CURLOPT_SSL_VERIFYPEER, 1), ccurl_set_number(handle, CURLOPT_SSL_VERIFYHOST, 2),
      // Zero would mean no limit.
      ccurl_set_number(handle, CURLOPT_TIMEOUT_MS, max(1, milliseconds)),
      // Signals are not safe in a process with threads, so do not use them to end DNS look-ups.
      ccurl_set_number(handle, CURLOPT_NOSIGNAL, 1),
      ccurl_set_pointer(handle, CURLOPT_WRITEDATA, received),
      ccurl_set_receiver(handle) { bytes, size, count, context in
        guard let bytes, let received = context?.assumingMemoryBound(to: Received.self) else { return 0 }
        let length = size * count
        guard received.pointee.bytes.count + length <= received.pointee.max else { return 0 }
        received.pointee.bytes.append(contentsOf: UnsafeRawBufferPointer(start: bytes, count: length))
        return length
      },
    ]
    if self.body != nil {
      codes += [
        ccurl_set_number(handle, CURLOPT_POST, 1),
        ccurl_set_pointer(handle, CURLOPT_POSTFIELDS, UnsafeMutableRawPointer(mutating: body.baseAddress)),
        ccurl_set_size(handle, CURLOPT_POSTFIELDSIZE_LARGE, Int64(body.count)),
      ]
    }
    if !usesProxies { codes.append(ccurl_set_text(handle, CURLOPT_PROXY, "")) }
    if let authorities {
      codes.append(ccurl_set_text(handle, CURLOPT_CAINFO, authorities))
      codes.append(ccurl_set_pointer(handle, CURLOPT_CAPATH, nil))
    }
    return codes.first { $0 != CURLE_OK }
  }

  /// Initializes libcurl once in the process, before any other use.
  private static let isReady = ccurl_global_init() == CURLE_OK
}
