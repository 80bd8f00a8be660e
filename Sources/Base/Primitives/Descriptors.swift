import Libc

/// The file descriptors of this process.
public enum Descriptors {
  /// The most that the process may have. `Int.max` if unknown.
  public static var limit: Int {
    var limit = rlimit()
    guard getrlimit(openFilesResource, &limit) == 0 else { return .max }
    return Int(clamping: limit.rlim_cur)
  }

  /// The number of open descriptors. Lists all of them.
  public static func count() -> Int? {
    #if canImport(Glibc)
      guard let directory = opendir("/proc/self/fd") else { return nil }
    #else
      guard let directory = opendir("/dev/fd") else { return nil }
    #endif
    defer { closedir(directory) }
    var count = 0
    while readdir(directory) != nil { count += 1 }
    // Do not count `.`, `..` and the directory itself.
    return max(0, count - 3)
  }
}
