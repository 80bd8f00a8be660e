import Machine

/// A part of a log that the disk should begin to write.
///
/// Otherwise the system collects the records of many seconds and writes them all at once, and requests wait meanwhile.
/// No record is durable because of this; see ``LogFlush``. `@unchecked` is safe because the real file system has no
/// state of its own.
public struct LogWriteOut: @unchecked Sendable {
  /// Each log begins to write when it has this many new bytes.
  static let bytes = 256 << 10
  static let pageBytes = 4096

  let path: String
  /// The bytes of the segment's file.
  public let range: Range<Int>
  let fileSystem: any FileSystem

  /// May wait until the disk accepts the writes, so it belongs on another thread.
  public func perform() { fileSystem.startWriting(range, of: path) }
}
