import Libc

/// Text files that are read as a whole, such as settings. Also those in `/proc`, which report no size.
public enum SmallFile {
  private static let largest = 16 << 20

  /// Nil if the file cannot be read, is too large, or is not UTF-8. `errorText()` then has the reason.
  public static func text(of path: String) -> String? {
    guard let bytes = bytes(of: path) else { return nil }
    guard let text = try? String(savedText: bytes) else {
      errno = EILSEQ
      return nil
    }
    return text
  }

  /// Nil if the file cannot be read, or is too large.
  public static func bytes(of path: String) -> [UInt8]? {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 64 << 10)
    while bytes.count <= largest {
      let count = read(descriptor, &chunk, chunk.count)
      if count < 0 { return nil }
      if count == 0 { return bytes }
      bytes += chunk[..<count]
    }
    errno = EFBIG
    return nil
  }
}
