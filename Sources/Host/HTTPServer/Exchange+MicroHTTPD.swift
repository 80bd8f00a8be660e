import CMicroHTTPD

// Calls of libmicrohttpd that an exchange needs.

/// The request's headers, in order. Bytes that are not valid UTF-8 are replaced.
func requestHeaders(of connection: OpaquePointer) -> [(name: String, value: String)] {
  let list = HeaderList()
  withExtendedLifetime(list) {
    _ = MHD_get_connection_values_n(
      connection, .HEADER_KIND,
      { list, _, name, nameBytes, value, valueBytes in
        guard let list else { return .NO }
        let headers = Unmanaged<HeaderList>.fromOpaque(list).takeUnretainedValue()
        headers.items.append((text(name, nameBytes), text(value, valueBytes)))
        return .YES
      }, Unmanaged.passUnretained(list).toOpaque())
  }
  return list.items
}

private final class HeaderList {
  var items: [(name: String, value: String)] = []
}

private func text(_ start: UnsafePointer<CChar>?, _ count: Int) -> String {
  String(decoding: UnsafeRawBufferPointer(start: start, count: start == nil ? 0 : count), as: UTF8.self)
}

func queue(_ answer: HTTPResponse, on connection: OpaquePointer) -> MHD_Result {
  let response = answer.body.withUnsafeBytes { body in
    // The library copies the bytes. Its parameter only lacks `const`.
    MHD_create_response_from_buffer(
      body.count, UnsafeMutableRawPointer(mutating: body.baseAddress), .RESPMEM_MUST_COPY)
  }
  return queue(response, status: answer.status, headers: answer.headers, on: connection)
}

/// `headers`: additional headers.
func queue(
  _ stream: any ResponseStream, headers: [(name: String, value: String)], on connection: OpaquePointer
) -> MHD_Result {
  let held = Unmanaged.passRetained(HeldStream(stream))
  let response = MHD_create_response_from_callback(
    UInt64.max, 16 << 10,
    { held, _, space, size in
      guard let held, let space else { return -1 }
      let into = UnsafeMutableRawBufferPointer(start: space, count: size)
      return Unmanaged<HeldStream>.fromOpaque(held).takeUnretainedValue().stream.read(into: into)
    },
    held.toOpaque(),
    { held in
      if let held { Unmanaged<HeldStream>.fromOpaque(held).release() }
    })
  if response == nil { held.release() }
  let own = (stream as? PaddedResponse)?.headers ?? [("Content-Type", "text/event-stream")]
  let headers = own + [("Cache-Control", "no-store"), ("X-Accel-Buffering", "no")] + headers
  return queue(response, status: 200, headers: headers, on: connection)
}

/// Lets the library's callbacks find a stream.
private final class HeldStream {
  let stream: any ResponseStream
  init(_ stream: any ResponseStream) { self.stream = stream }
}

private func queue(
  _ response: OpaquePointer?, status: Int, headers: [(name: String, value: String)], on connection: OpaquePointer
) -> MHD_Result {
  guard let response, let status = UInt32(exactly: status) else { return .NO }
  defer { MHD_destroy_response(response) }
  for header in headers where isFit(header) { MHD_add_response_header(response, header.name, header.value) }
  for header in securityHeaders where !headers.contains(where: { $0.name.isHeader(header.name) }) {
    header.name.withCharacters { name in
      header.value.withCharacters { _ = MHD_add_response_header(response, name, $0) }
    }
  }
  cmhd_notice_end(connection)
  return MHD_queue_response(connection, status, response)
}

/// Whether a header is valid. The library checks for line breaks, but its strings end at the first NUL.
private func isFit(_ header: (name: String, value: String)) -> Bool {
  !header.name.isEmpty && header.name.utf8.allSatisfy { (0x21...0x7e).contains($0) && $0 != UInt8(ascii: ":") }
    && header.value.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7f }
}

/// Headers of every response. Pages load no content from other sites, cannot be shown in frames, and cannot be read by
/// other sites.
private let securityHeaders: [(name: StaticString, value: StaticString)] = [
  (
    "Content-Security-Policy",
    "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
  ),
  ("X-Content-Type-Options", "nosniff"),
  ("X-Frame-Options", "DENY"),
  ("Referrer-Policy", "no-referrer"),
  ("Cross-Origin-Resource-Policy", "same-origin"),
  ("Cross-Origin-Opener-Policy", "same-origin"),
  ("Cache-Control", "no-store"),
]

extension String {
  /// Compares header names, ignoring case.
  fileprivate func isHeader(_ name: StaticString) -> Bool {
    utf8.count == name.utf8CodeUnitCount
      && zip(utf8, 0..<name.utf8CodeUnitCount).allSatisfy { $0 | 0x20 == name.utf8Start[$1] | 0x20 }
  }
}

extension StaticString {
  /// Passes the characters, followed by a NUL.
  fileprivate func withCharacters(_ body: (UnsafePointer<CChar>) -> Void) {
    utf8Start.withMemoryRebound(to: CChar.self, capacity: utf8CodeUnitCount + 1, body)
  }
}
