#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// The operating system's limits for this process.
public enum ProcessLimits {
  /// Raises the limit for open files and connections to the hard limit (`ulimit -Hn`). Returns the limit that now
  /// applies.
  @discardableResult public static func raiseOpenFiles() -> Int {
    #if canImport(Glibc)
      let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
      let most = rlim_t.max
    #else
      let resource = RLIMIT_NOFILE
      let most = rlim_t(OPEN_MAX)
    #endif
    var limit = rlimit()
    guard getrlimit(resource, &limit) == 0 else { return 1024 }
    let wanted = min(limit.rlim_max, most)
    if limit.rlim_cur < wanted {
      var raised = limit
      raised.rlim_cur = wanted
      if setrlimit(resource, &raised) == 0 { limit = raised }
    }
    return Int(clamping: limit.rlim_cur)
  }
}
