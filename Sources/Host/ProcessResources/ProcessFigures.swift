import Libc
import Primitives

/// The operating system's figures about this process. Nil if unknown.
public struct ProcessFigures: Sendable {
  public var cpuSeconds: Double?
  public var residentBytes: Int64?
  public var virtualBytes: Int64?
  public var openFiles: Int?
  public var maxOpenFiles: Int64?
  /// Bytes read from and written to the disk, not the page cache.
  public var diskReadBytes: Int64?
  public var diskWriteBytes: Int64?
  /// In seconds since 1970.
  public var startSeconds: Double?

  public init() {}

  /// Reads the current figures, mostly from small files in `/proc`.
  public static func now() -> ProcessFigures {
    var result = ProcessFigures()
    var usage = rusage()
    #if canImport(Glibc)
      let isKnown = getrusage(RUSAGE_SELF.rawValue, &usage) == 0
    #else
      let isKnown = getrusage(RUSAGE_SELF, &usage) == 0
    #endif
    if isKnown {
      result.cpuSeconds =
        Double(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec)
        + Double(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6
    }
    var limit = rlimit()
    if getrlimit(openFilesResource, &limit) == 0 { result.maxOpenFiles = Int64(clamping: limit.rlim_cur) }
    #if canImport(Glibc)
      let pages = text("/proc/self/statm").split(separator: " ")
      if pages.count >= 2, let all = Int64(pages[0]), let resident = Int64(pages[1]) {
        let page = Int64(sysconf(Int32(_SC_PAGESIZE)))
        result.virtualBytes = all.multiplied(clamping: page)
        result.residentBytes = resident.multiplied(clamping: page)
      }
      result.startSeconds = startSeconds()
      for line in text("/proc/self/io").split(separator: "\n") {
        if line.hasPrefix("read_bytes: ") { result.diskReadBytes = Int64(line.dropFirst(12)) }
        if line.hasPrefix("write_bytes: ") { result.diskWriteBytes = Int64(line.dropFirst(13)) }
      }
    #endif
    result.openFiles = Descriptors.count()
    return result
  }

  #if canImport(Glibc)
    /// The machine's boot time plus the process's start after it (`/proc/self/stat`, field 22, in clock ticks).
    private static func startSeconds() -> Double? {
      let stat = text("/proc/self/stat")
      // The second field is the program's name in parentheses. It may contain any character.
      guard let close = stat.lastIndex(of: ")") else { return nil }
      let fields = stat[stat.index(after: close)...].split(separator: " ")
      guard fields.count > 19, let ticks = Double(fields[19]),
        let boot = text("/proc/stat").split(separator: "\n").first(where: { $0.hasPrefix("btime ") }),
        let since = Double(boot.dropFirst(6))
      else { return nil }
      return since + ticks / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    private static func text(_ path: String) -> String { SmallFile.text(of: path) ?? "" }
  #endif
}
