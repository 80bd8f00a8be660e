import Libc

/// Writes out what was printed and ends the process. Use it instead of `exit`, which first clears the memory of C
/// libraries: a thread that still uses OpenSSL then crashes, and the process seems to have failed.
public func endProcess(_ code: Int32) -> Never {
  fflush(nil)
  _exit(code)
}
