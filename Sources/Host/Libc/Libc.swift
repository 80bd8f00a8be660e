// The C library of this system, under one name. Only this module needs to know how its declarations differ.
#if canImport(Glibc)
  @_exported @preconcurrency import Glibc

  /// `SOCK_STREAM`.
  package let streamSocket = Int32(SOCK_STREAM.rawValue)
  /// The flag that keeps `send` from raising SIGPIPE.
  package let withoutSignal = Int32(MSG_NOSIGNAL)
  /// `RLIMIT_NOFILE`.
  package let openFilesResource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
#else
  @_exported import Darwin

  package let streamSocket = SOCK_STREAM
  /// Here each socket needs the option `SO_NOSIGPIPE` instead.
  package let withoutSignal: Int32 = 0
  package let openFilesResource = RLIMIT_NOFILE
#endif

/// The system's words for an error number, by default for the last one.
package func errorText(_ code: Int32 = errno) -> String {
  code == EILSEQ ? "it is not UTF-8 text. Save it as UTF-8, or convert it with iconv" : String(cString: strerror(code))
}

/// Nil if the variable is not set.
package func environmentVariable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

/// The absolute path without links and `..`. Nil if nothing is there; `errno` then says why.
package func resolvedPath(_ path: String) -> String? {
  guard let resolved = realpath(path, nil) else { return nil }
  defer { free(resolved) }
  return String(cString: resolved)
}

/// The time of one of the system's clocks, such as `CLOCK_MONOTONIC`.
@inlinable package func clockNanoseconds(_ clock: clockid_t) -> Int64 {
  var time = timespec()
  clock_gettime(clock, &time)
  return Int64(time.tv_sec) &* 1_000_000_000 &+ Int64(time.tv_nsec)
}

extension String {
  /// The text that a C function has written into a buffer.
  package init(nullTerminated text: [CChar]) {
    self.init(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }
}
