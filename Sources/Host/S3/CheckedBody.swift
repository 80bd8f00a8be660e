import Primitives
import Records
import Signatures

/// The body of a write, with a checksum by which the store notices a change on the way.
struct CheckedBody {
  enum Digest {
    /// After the content, as AWS's own clients send it. Some stores ignore it in a header.
    case crc32c
    /// It takes about twenty times as long.
    case md5
  }

  var parts: [ArraySlice<UInt8>] = []
  let headers: [String: String]

  private static let chunkBytes = 1 << 20

  init(_ content: [UInt8], _ digest: Digest) {
    guard digest == .crc32c else {
      parts = [content[...]]
      headers = ["x-amz-content-sha256": "UNSIGNED-PAYLOAD", "content-md5": Base64.text(md5(content))]
      return
    }
    headers = [
      "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER", "content-encoding": "aws-chunked",
      "x-amz-decoded-content-length": "\(content.count)", "x-amz-trailer": "x-amz-checksum-crc32c",
    ]
    for start in stride(from: 0, to: content.count, by: Self.chunkBytes) {
      let chunk = content[start...].prefix(Self.chunkBytes)
      parts += [ArraySlice("\(String(chunk.count, radix: 16))\r\n".utf8), chunk, ArraySlice("\r\n".utf8)]
    }
    let sum = content.withUnsafeBytes { CRC32C.checksum($0) }
    let text = withUnsafeBytes(of: sum.bigEndian) { Base64.text($0) }
    parts.append(ArraySlice("0\r\nx-amz-checksum-crc32c:\(text)\r\n\r\n".utf8))
  }
}
