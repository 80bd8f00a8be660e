import EventLoop
import Libc

/// What a broker asks about its machine and process when it starts.
enum ThisMachine {
  static let canonicalName = NameLookup.canonicalHostName()

  static var variables: [String: String] {
    var variables: [String: String] = [:]
    var next = environ
    while let text = next.pointee {
      let bytes = UnsafeRawBufferPointer(start: text, count: strlen(text))
      let parts = bytes.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
        .map { String(decoding: $0, as: UTF8.self) }
      if parts.count == 2 { variables[parts[0]] = parts[1] }
      next += 1
    }
    return variables
  }

  /// Whether `streamsocial up` or `demo` has started this process. They name its log file. The first release did not,
  /// so the parent's program also counts.
  static var isSupervised: Bool {
    if getenv("STREAMSOCIAL_LOG_FILE") != nil { return true }
    var path = [CChar](repeating: 0, count: 4096)
    let length = max(0, readlink("/proc/\(getppid())/exe", &path, path.count))
    let program = String(decoding: path.prefix(length).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    // After an upgrade, the file of a running program is gone.
    return program.hasSuffix("/streamsocial") || program.hasSuffix("/streamsocial (deleted)")
  }
}
