import Machine
import SimulatedMachine

/// A snapshot of a stopped node's files. Nothing in it shows that it is a copy.
struct DiskCopy {
  /// A directory has no bytes, and comes before its files.
  typealias Entry = (path: String, bytes: [UInt8]?)

  let entries: [Entry]

  init(of host: SimulatedHost) throws { entries = try Self.entries(at: "/data", on: host.disk) }

  private static func entries(at path: String, on disk: MemoryFileSystem) throws -> [Entry] {
    guard disk.isFile(path) else {
      return try [Entry(path, nil)] + disk.list(path).flatMap { try entries(at: "\(path)/\($0)", on: disk) }
    }
    let file = try disk.open(path, create: false)
    var bytes = [UInt8](repeating: 0, count: try file.size())
    _ = try bytes.withUnsafeMutableBytes { try file.read(at: 0, into: $0) }
    return [(path, bytes)]
  }

  /// Replaces the machine's disk.
  func put(on host: SimulatedHost) throws {
    host.replaceDisk()
    for (path, bytes) in entries {
      guard let bytes else {
        try host.disk.makeDirectory(path)
        continue
      }
      let file = try host.disk.open(path, create: true)
      if !bytes.isEmpty { try bytes.withUnsafeBytes { try file.write($0, at: 0) } }
      try file.sync()
    }
    for path in [""] + entries.filter({ $0.bytes == nil }).map(\.path) { try host.disk.syncDirectory(path) }
  }
}
