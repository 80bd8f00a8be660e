import CCurl

/// Gives libcurl a request's body part by part. It must live until the request has ended.
final class BodyParts {
  private typealias Seek = @convention(c) (UnsafeMutableRawPointer, curl_off_t, Int32) -> Int32

  private let all: [ArraySlice<UInt8>]
  private var left: ArraySlice<ArraySlice<UInt8>>

  init(_ parts: [ArraySlice<UInt8>]) { (all, left) = (parts, parts[...]) }

  func setUp(_ handle: WebConnections.Handle) -> [CURLcode] {
    guard !all.isEmpty else { return [] }
    let (curl, handle, own) = (handle.curl, handle.pointer, Unmanaged.passUnretained(self).toOpaque())
    // libcurl begins again if the server has closed an idle connection.
    let rewind: Seek = { context, offset, _ in
      let body = Unmanaged<BodyParts>.fromOpaque(context).takeUnretainedValue()
      body.left = body.all[...]
      return offset == 0 ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL
    }
    return [
      ccurl_set_number(curl, handle, CURLOPT_POST, 1),
      ccurl_set_size(curl, handle, CURLOPT_POSTFIELDSIZE_LARGE, curl_off_t(all.reduce(0) { $0 + $1.count })),
      ccurl_set_pointer(curl, handle, CURLOPT_READDATA, own), ccurl_set_pointer(curl, handle, CURLOPT_SEEKDATA, own),
      ccurl_set_pointer(curl, handle, CURLOPT_SEEKFUNCTION, unsafeBitCast(rewind, to: UnsafeRawPointer.self)),
      ccurl_set_receiver(curl, handle, CURLOPT_READFUNCTION) { bytes, _, count, context in
        context.map {
          Unmanaged<BodyParts>.fromOpaque($0).takeUnretainedValue().fill(.init(start: bytes, count: count))
        } ?? 0
      },
    ]
  }

  private func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
    var filled = 0
    while filled < buffer.count, let part = left.first {
      let taken = part.prefix(buffer.count - filled)
      taken.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: buffer[filled...]).copyMemory(from: $0) }
      filled += taken.count
      if taken.count == part.count { left.removeFirst() } else { left[left.startIndex] = part.dropFirst(taken.count) }
    }
    return filled
  }
}
