import Libc
import Primitives
import Sinks

/// The key that signs tokens, in a file that only its owner may read. All gateways of a platform need the same key.
public enum TokenKey {
  public enum Trouble: Error, CustomStringConvertible {
    case file(String, reason: String)
    case tooShort(String)

    public var description: String {
      switch self {
      case .file(let path, let reason): "\(path): \(reason)"
      case .tooShort(let path):
        "\(path) has no key of at least 32 characters. Delete it to get a new key; old tokens then become invalid"
      }
    }
  }

  /// Reads the key, or creates it. If two processes create it at the same time, both get the same key.
  public static func load(_ path: String) throws(Trouble) -> [UInt8] {
    if access(path, F_OK) != 0 { try make(path) }
    return try read(path)
  }

  public static func read(_ path: String) throws(Trouble) -> [UInt8] {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw trouble(path) }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: 4096)
    let count = Libc.read(descriptor, &bytes, bytes.count)
    guard count >= 0 else { throw trouble(path) }
    let key: [UInt8]
    do { key = try Array(bytes[..<count]).savedKey().filter { $0 > 0x20 } } catch {
      throw .file(path, reason: error.description)
    }
    guard key.count >= 32 else { throw .tooShort(path) }
    return key
  }

  private static func make(_ path: String) throws(Trouble) {
    var random = SystemRandomNumberGenerator()
    let digits = Array("0123456789abcdef".utf8)
    let key = (0..<64).map { _ in digits[Int(random.next() % 16 as UInt64)] } + [0x0a]
    // Write a temporary file first, so that the final name only appears with complete content.
    if let slash = path.lastIndex(of: "/") { SinkDirectory.create(String(path[..<slash])) }
    let draft = "\(path).\(getpid())"
    let descriptor = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw trouble(draft) }
    defer { unlink(draft) }
    let isWritten = write(descriptor, key, key.count) == key.count && fsync(descriptor) == 0
    let error = errno
    close(descriptor)
    guard isWritten else { throw .file(draft, reason: errorText(error)) }
    if link(draft, path) != 0, errno != EEXIST { throw trouble(path) }
    guard SinkDirectory.syncName(of: path) else { throw trouble(path) }
  }

  private static func trouble(_ path: String) -> Trouble { .file(path, reason: errorText()) }
}
