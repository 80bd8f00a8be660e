import Libc
import Primitives

/// A file that names the process that last started as an instance of a sink's consumer.
///
/// Brokers also call a member fenced if it merely lost its session. Only this file shows that another process came.
public struct InstanceMark: Sendable {
  /// Gateways of the previous release refuse writes while a mark lacks it.
  private static let suffix: String = " v2\n"

  private let path: String
  private let mark = "\(UInt64.random(in: 1 << 63...(.max)))" + InstanceMark.suffix
  private var isWritten = false

  /// Makes this process the last one.
  public init(_ sink: Sink, instance: Int, in directory: String) {
    path = "\(SinkDirectory(directory, sink).path)/instance-\(instance)"
    let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NONBLOCK, 0o644)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    isWritten = write(descriptor, mark, mark.utf8.count) == mark.utf8.count
  }

  /// Whether another process has started since. True also if the mark could not be written, and nobody can know.
  public var isReplaced: Bool { !isWritten || SmallFile.text(of: path) != mark }

  /// Those that have ever started in this directory.
  package static func instances(of sink: Sink, in directory: String) -> [Int] {
    let names: [String] = (try? SinkDirectory(directory, sink).names()) ?? []
    return names.filter { $0.hasPrefix("instance-") }.compactMap { Int($0.dropFirst("instance-".count)) }
  }
}
