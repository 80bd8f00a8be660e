import CCurl
import Libc

/// One HTTP request with libcurl.
///
/// With `https://` the certificate must be valid for the name in the URL, and signed by the system's authorities or by
/// those in `authorities`. As in OpenSSL, `SSL_CERT_FILE` and `SSL_CERT_DIR` replace the system's file and directory.
/// This check cannot be turned off. Redirects are not followed.
package struct WebRequest: Sendable {
  package struct Answer: Equatable, Sendable {
    package var status: Int
    /// The names are in lower case. Of several headers with one name, the last one counts.
    package var headers: [String: String] = [:]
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
    /// The `errno` of a connection that could not be made, or 0.
    package var systemError: Int32 = 0
  }

  /// The files (PEM) that authenticate the client to an `https://` server.
  package struct ClientCertificate: Sendable {
    var certificate: String
    var key: String

    package init(certificate: String, key: String) {
      self.certificate = certificate
      self.key = key
    }
  }

  var url: String
  /// The timeout for the whole request.
  var patience: Duration
  /// Nil means POST if there is a body, and GET otherwise.
  package var method: String?
  /// Lines such as `Accept: text/plain`.
  package var headers: [String] = []
  package var body: [UInt8]?
  /// Instead of `body`, one whose parts are too large to be copied together.
  package var bodyParts: [ArraySlice<UInt8>] = []
  /// A file with trusted certificates (PEM), instead of the system's.
  package var authorities: String?
  /// The same as a text, which takes the place of that file.
  package var authoritiesText: String?
  package var clientCertificate: ClientCertificate?
  /// Whether to use proxies from the environment, like curl (`https_proxy`, `no_proxy`).
  package var usesProxies = true
  /// The rest of a longer response body is ignored.
  package var answerBytesMax = 64 << 10
  /// The likely size of the response's body. Memory that grows step by step costs more than the download.
  package var answerBytesExpected = 0

  package init(url: String, patience: Duration) {
    self.url = url
    self.patience = patience
  }

  static var fileOfEnvironment: String? { environmentVariable("SSL_CERT_FILE").flatMap { $0.isEmpty ? nil : $0 } }
  static var folderOfEnvironment: String? { environmentVariable("SSL_CERT_DIR").flatMap { $0.isEmpty ? nil : $0 } }

  private struct Received {
    var answer = Answer(status: 0)
    var bytesMax: Int
  }

  /// Blocks the calling thread until the response is complete. Without `connections`, it uses a new connection.
  package func send(over connections: WebConnections = WebConnections()) throws(Failure) -> Answer {
    let handle = try connections.take()
    let curl = handle.curl.pointee
    var list: UnsafeMutablePointer<curl_slist>?
    defer {
      curl.easy_reset(handle.pointer)
      curl.slist_free_all(list)
      connections.giveBack(handle)
    }
    for header in headers + ["Expect:"] {
      guard let longer = curl.slist_append(list, header) else { throw Failure(reason: "out of memory") }
      list = longer
    }
    var received = Received(bytesMax: answerBytesMax)
    received.answer.body.reserveCapacity(answerBytesExpected)
    let parts = BodyParts(bodyParts)
    let isEncrypted = url.prefix(6).lowercased() == "https:"
    let trusted = isEncrypted ? connections.authorities?.store(of: authorities, for: handle) : nil
    defer { withExtendedLifetime((parts, trusted)) {} }
    var message = [CChar](repeating: 0, count: Int(CURL_ERROR_SIZE))
    let code = (body ?? []).withUnsafeBytes { body in
      withUnsafeMutablePointer(to: &received) { received in
        message.withUnsafeMutableBufferPointer { message in
          let codes =
            setUpTransport(handle, trusted) + parts.setUp(handle) + setUpMessage(handle, list, body)
            + Self.receive(handle, received, message.baseAddress)
          return codes.first { $0 != CURLE_OK } ?? curl.easy_perform(handle.pointer)
        }
      }
    }
    let words =
      code == CURLE_OK
      ? nil : message.first == 0 ? String(cString: curl.easy_strerror(code)) : String(nullTerminated: message)
    received.answer.status = ccurl_status(handle.curl, handle.pointer)
    received.answer.interruption = words
    // If there is a status, it is valid even if the body is too long or late.
    guard received.answer.status >= 200 else {
      throw Failure(
        reason: words ?? "no answer", isTimeout: code == CURLE_OPERATION_TIMEDOUT,
        isRefusal: code == CURLE_COULDNT_CONNECT,
        systemError: code == CURLE_COULDNT_CONNECT ? ccurl_system_error(handle.curl, handle.pointer) : 0)
    }
    return received.answer
  }

  private func setUpTransport(_ handle: WebConnections.Handle, _ trusted: SharedAuthorities.Store?) -> [CURLcode] {
    let sharing = trusted?.setUp(handle)
    let (curl, handle) = (handle.curl, handle.pointer)
    let milliseconds = Int(min(patience / .milliseconds(1), Double(Int32.max)))
    var codes = [
      ccurl_set_web_only(curl, handle),
      ccurl_set_number(curl, handle, CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1)),
      ccurl_set_number(curl, handle, CURLOPT_FOLLOWLOCATION, 0),
      ccurl_set_number(curl, handle, CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2)),
      ccurl_set_number(curl, handle, CURLOPT_SSL_VERIFYPEER, 1),
      ccurl_set_number(curl, handle, CURLOPT_SSL_VERIFYHOST, 2),
      // Zero would mean no limit.
      ccurl_set_number(curl, handle, CURLOPT_TIMEOUT_MS, max(1, milliseconds)),
      // Signals are not safe in a process with threads, so do not use them to end DNS look-ups.
      ccurl_set_number(curl, handle, CURLOPT_NOSIGNAL, 1),
    ]
    if !usesProxies { codes.append(ccurl_set_text(curl, handle, CURLOPT_PROXY, "")) }
    if let clientCertificate {
      codes.append(ccurl_set_text(curl, handle, CURLOPT_SSLCERT, clientCertificate.certificate))
      codes.append(ccurl_set_text(curl, handle, CURLOPT_SSLKEY, clientCertificate.key))
    }
    if let sharing { return codes + sharing }
    if var text = authoritiesText {
      codes += text.withUTF8 { bytes in
        var blob = curl_blob(data: .init(mutating: bytes.baseAddress), len: bytes.count, flags: UInt32(CURL_BLOB_COPY))
        return [
          ccurl_set_pointer(curl, handle, CURLOPT_CAINFO_BLOB, &blob), ccurl_set_pointer(curl, handle, CURLOPT_CAPATH, nil),
        ]
      }
    } else if let authorities {
      codes.append(ccurl_set_text(curl, handle, CURLOPT_CAINFO, authorities))
      codes.append(ccurl_set_pointer(curl, handle, CURLOPT_CAPATH, nil))
    } else {
      if let file = Self.fileOfEnvironment { codes.append(ccurl_set_text(curl, handle, CURLOPT_CAINFO, file)) }
      if let folder = Self.folderOfEnvironment { codes.append(ccurl_set_text(curl, handle, CURLOPT_CAPATH, folder)) }
    }
    return codes
  }

  private func setUpMessage(
    _ handle: WebConnections.Handle, _ headers: UnsafeMutablePointer<curl_slist>?, _ bytes: UnsafeRawBufferPointer
  ) -> [CURLcode] {
    let (curl, handle) = (handle.curl, handle.pointer)
    var codes = [
      ccurl_set_text(curl, handle, CURLOPT_URL, url), ccurl_set_pointer(curl, handle, CURLOPT_HTTPHEADER, headers),
      ccurl_set_text(curl, handle, CURLOPT_USERAGENT, "streamsocial-monitor"),
    ]
    if body != nil {
      codes += [
        ccurl_set_number(curl, handle, CURLOPT_POST, 1),
        ccurl_set_pointer(curl, handle, CURLOPT_POSTFIELDS, bytes.baseAddress),
        ccurl_set_size(curl, handle, CURLOPT_POSTFIELDSIZE_LARGE, curl_off_t(bytes.count)),
      ]
    }
    if let method { codes.append(ccurl_set_text(curl, handle, CURLOPT_CUSTOMREQUEST, method)) }
    if method == "HEAD" { codes.append(ccurl_set_number(curl, handle, CURLOPT_NOBODY, 1)) }
    return codes
  }

  private static func receive(
    _ handle: WebConnections.Handle, _ received: UnsafeMutablePointer<Received>, _ message: UnsafeMutablePointer<CChar>?
  ) -> [CURLcode] {
    let (curl, handle) = (handle.curl, handle.pointer)
    return [
      ccurl_set_pointer(curl, handle, CURLOPT_ERRORBUFFER, message),
      ccurl_set_pointer(curl, handle, CURLOPT_WRITEDATA, received),
      ccurl_set_pointer(curl, handle, CURLOPT_HEADERDATA, received),
      ccurl_set_receiver(curl, handle, CURLOPT_WRITEFUNCTION) { bytes, _, count, context in
        guard let received = context?.assumingMemoryBound(to: Received.self),
          received.pointee.answer.body.count + count <= received.pointee.bytesMax
        else { return 0 }
        received.pointee.answer.body.append(contentsOf: UnsafeRawBufferPointer(start: bytes, count: count))
        return count
      },
      ccurl_set_receiver(curl, handle, CURLOPT_HEADERFUNCTION) { bytes, _, count, context in
        context?.assumingMemoryBound(to: Received.self).pointee.answer.addHeader(.init(start: bytes, count: count))
        return count
      },
    ]
  }
}

extension WebRequest.Answer {
  fileprivate mutating func addHeader(_ line: UnsafeRawBufferPointer) {
    // A proxy's answer, or an interim one, may have come first.
    if line.starts(with: "HTTP/".utf8) { return headers.removeAll() }
    guard let colon = line.firstIndex(of: UInt8(ascii: ":")), headers.count < 200 else { return }
    var value = line[(colon + 1)...].drop { $0 <= 0x20 }
    while value.last ?? .max <= 0x20 { value.removeLast() }
    headers[String(decoding: line[..<colon], as: UTF8.self).lowercased()] = String(decoding: value, as: UTF8.self)
  }
}
