import Libc

/// Text files that are read as a whole, such as settings. Also those in `/proc`, which report no size.
public enum SmallFile {
  private static let largest = 16 << 20

  /// Nil if the file cannot be read, or is too large. See `String(savedText:)` for its encoding.
  public static func text(of path: String) -> String? { bytes(of: path).map(String.init(savedText:)) }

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
    return nil
  }
}
