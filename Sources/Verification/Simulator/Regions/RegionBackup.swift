import Machine
import SimulatedMachine

/// A copy of the files of all nodes in a region. The nodes are down while it is taken or restored.
struct RegionBackup {
  /// A directory has no bytes, and comes before its files.
  private typealias Entry = (path: String, bytes: [UInt8]?)

  private let region: Region
  private let disks: [[Entry]]

  init(of region: Region) throws {
    region.killAll()
    self.region = region
    disks = try region.hosts.map { try Self.entries(at: "/data", on: $0.disk) }
  }

  private static func entries(at path: String, on disk: MemoryFileSystem) throws -> [Entry] {
    guard disk.isFile(path) else {
      return try [Entry(path, nil)] + disk.list(path).flatMap { try entries(at: "\(path)/\($0)", on: disk) }
    }
    let file = try disk.open(path, create: false)
    var bytes = [UInt8](repeating: 0, count: try file.size())
    _ = try bytes.withUnsafeMutableBytes { try file.read(at: 0, into: $0) }
    return [(path, bytes)]
  }

  func restore() throws {
    region.killAll()
    for (host, entries) in zip(region.hosts, disks) {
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
}
