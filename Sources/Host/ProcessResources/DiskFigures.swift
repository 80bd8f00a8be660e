import Libc
import Primitives

/// A file system's space below a directory.
public struct DiskFigures: Sendable {
  public var totalBytes: Int64
  /// The bytes that this process may still write.
  public var freeBytes: Int64

  /// Nil if the file system does not answer.
  public init?(of directory: String) {
    var status = statvfs()
    guard statvfs(directory, &status) == 0 else { return nil }
    let block = Int64(clamping: status.f_frsize)
    totalBytes = Int64(clamping: status.f_blocks).multipliedReportingOverflow(by: block).partialValue
    freeBytes = Int64(clamping: status.f_bavail).multipliedReportingOverflow(by: block).partialValue
  }
}
