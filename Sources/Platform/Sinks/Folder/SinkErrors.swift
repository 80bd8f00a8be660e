import Libc

/// The errors of a sink's consumer, for dashboards. They are stored beside the results, so they can be read even if the
/// consumer does not run. Each process has its own file.
public struct SinkErrors: Equatable, Sendable {
  /// The number of errors since the results' folder was created.
  public var count: Int
  /// The current error. Nil if all is well.
  public var present: String?

  public init(count: Int = 0, present: String? = nil) {
    self.count = count
    self.present = present
  }

  /// The file has a fixed size, so it can still report an error when the disk is full.
  private static let size = 1024

  /// Reads the last state of all processes of a sink: the sum of their errors, and one of the current ones.
  public init(of sink: Sink, in directory: String) {
    self.init()
    let folder = SinkDirectory(directory, sink)
    for name in (try? folder.names()) ?? [] where name.hasPrefix("errors") {
      let process = SinkErrors(path: "\(folder.path)/\(name)")
      count += process.count
      present = present ?? process.present
    }
  }

  /// Reads the last state of one process.
  public init(of sink: Sink, instance: Int, in directory: String) {
    self.init(path: Self.path(sink, instance, directory))
  }

  /// Without a file, there are no errors.
  private init(path: String) {
    self.init()
    // Without O_NONBLOCK, a pipe in the place of the file would block this thread.
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: Self.size)
    let read = pread(descriptor, &bytes, bytes.count, 0)
    let lines = String(decoding: bytes.prefix(max(0, read)), as: UTF8.self).split(separator: "\n")
    // The number may be damaged, and must not overflow.
    count = min(max(0, lines.first.flatMap { Int($0) } ?? 0), 1 << 40)
    present = lines.count > 2 ? String(lines[1]) : nil
  }

  /// Writes the state of a process. Errors are ignored, because the consumer's log has the same information.
  public func note(for sink: Sink, instance: Int, in directory: String) {
    let descriptor = open(Self.path(sink, instance, directory), O_WRONLY | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0o644)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    // With an error, the file has three lines: the number, the message, and padding.
    let words = present.map { $0.replacing("\n", with: " ").utf8.prefix(Self.size - 64) + [10] } ?? []
    var bytes = Array("\(count)\n".utf8) + words
    bytes += [UInt8](repeating: UInt8(ascii: " "), count: Self.size - bytes.count - 1) + [10]
    _ = pwrite(descriptor, bytes, bytes.count, 0)
  }

  private static func path(_ sink: Sink, _ instance: Int, _ directory: String) -> String {
    "\(SinkDirectory(directory, sink).path)/errors" + (instance == 1 ? "" : "-\(instance)")
  }
}
