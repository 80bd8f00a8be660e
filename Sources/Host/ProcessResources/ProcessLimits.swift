import Libc

/// The operating system's limits for this process.
public enum ProcessLimits {
  /// Raises the limit for open files and connections to the hard limit (`ulimit -Hn`). Returns the limit that now
  /// applies.
  @discardableResult public static func raiseOpenFiles() -> Int {
    #if canImport(Glibc)
      let most = rlim_t.max
    #else
      let most = rlim_t(OPEN_MAX)
    #endif
    var limit = rlimit()
    guard getrlimit(openFilesResource, &limit) == 0 else { return 1024 }
    let wanted = min(limit.rlim_max, most)
    if limit.rlim_cur < wanted {
      var raised = limit
      raised.rlim_cur = wanted
      if setrlimit(openFilesResource, &raised) == 0 { limit = raised }
    }
    return Int(clamping: limit.rlim_cur)
  }
}
