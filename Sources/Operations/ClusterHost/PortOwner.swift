import Libc
import Primitives

/// Finds the program that uses a port. Linux shows this only for processes of the same user, and to root for all.
package enum PortOwner {
  /// The owner for a sentence like "port 9092 is taken by …", with advice if possible.
  package static func text(_ port: Int) -> String {
    guard let process = process(at: port) else {
      #if os(macOS)
        return "another program (to see which: lsof -nP -iTCP:\(port) -sTCP:LISTEN)"
      #else
        return "another program"
      #endif
    }
    guard let cluster = cluster(of: process), cluster.isSupervised else {
      return "process \(process) (\(words(of: process).first.map { name($0) } ?? "unknown"))"
    }
    return "the cluster in \(cluster.directory) (to stop it: \(ClusterPlace.directory(cluster.directory).command("down")))"
  }

  struct Cluster {
    var directory: String
    /// False for a broker that was started by hand. Its configuration may name the logs of another directory.
    var isSupervised: Bool
  }

  /// The cluster that listens on the port. Nil if none is known to.
  static func cluster(at port: Int) -> Cluster? { process(at: port).flatMap(cluster(of:)) }

  private static func cluster(of process: Int32) -> Cluster? {
    let arguments: [String] = words(of: process)
    guard let directory = cluster(arguments, in: link("/proc/\(process)/cwd") ?? "") else { return nil }
    let isBroker: Bool = arguments.first.map(name) == "streamsocial-broker"
    return Cluster(directory: directory, isSupervised: !isBroker || parentName(of: process) == "streamsocial")
  }

  private static func parentName(of process: Int32) -> String? {
    let line: Substring? = read("/proc/\(process)/status").split(separator: "\n").first { $0.hasPrefix("PPid:") }
    return line.flatMap { Int32($0.filter(\.isNumber)) }.flatMap { words(of: $0).first.map(name) }
  }

  private static func words(of process: Int32) -> [String] {
    read("/proc/\(process)/cmdline").split(separator: "\0").map(String.init)
  }

  /// The data directory of a cluster, from the arguments of its process. Nil for other programs.
  static func cluster(_ words: [String], in folder: String) -> String? {
    func value(_ option: String) -> String? {
      words.firstIndex(of: option).flatMap { $0 + 1 < words.count ? words[$0 + 1] : nil }
    }
    func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(folder)/\(path)" }
    switch words.first.map(name) {
    case "streamsocial-broker":
      // The path is DIR/broker-N/server.properties, unless the broker was started by hand.
      let parts = (value("--config") ?? "").split(separator: "/", omittingEmptySubsequences: false)
      guard parts.count > 2, parts[parts.count - 2].hasPrefix("broker-") else { return nil }
      return absolute(parts.dropLast(2).joined(separator: "/"))
    case "streamsocial-platform": return value("--data-dir").map(absolute)
    case "streamsocial" where words.contains("up") || words.contains("demo"):
      let usual = words.dropFirst().first == "demo" ? ClusterPlace.demoDirectory : ClusterPlace.usualDirectory
      return absolute(value("--data-dir") ?? usual)
    default: return nil
    }
  }

  private static func name(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }

  private static func sockets(at port: Int) -> Set<String> {
    Set(["/proc/net/tcp", "/proc/net/tcp6"].flatMap { listeners(read($0), at: port) })
  }

  private static func process(at port: Int) -> Int32? {
    let sockets: Set<String> = sockets(at: port)
    guard !sockets.isEmpty else { return nil }
    for process in (LocalFiles.names(in: "/proc") ?? []).compactMap({ Int32($0) }) {
      let folder = "/proc/\(process)/fd"
      for file in LocalFiles.names(in: folder) ?? [] where link("\(folder)/\(file)").map(sockets.contains) ?? false {
        return process
      }
    }
    return nil
  }

  /// The names of sockets that listen on `port`, as they appear in `/proc/PID/fd`. `table` is `/proc/net/tcp`.
  static func listeners(_ table: String, at port: Int) -> [String] {
    table.split(separator: "\n").dropFirst().compactMap { line in
      let fields = line.split(separator: " ")
      guard fields.count > 9, fields[3] == "0A", let local = fields[1].split(separator: ":").last,
        Int(local, radix: 16) == port
      else { return nil }
      return "socket:[\(fields[9])]"
    }
  }

  /// Not `SmallFile.text`, which refuses the NUL bytes between a process's arguments.
  private static func read(_ path: String) -> String {
    String(decoding: SmallFile.bytes(of: path) ?? [], as: UTF8.self)
  }

  private static func link(_ path: String) -> String? {
    var buffer = [CChar](repeating: 0, count: 4096)
    let count = readlink(path, &buffer, buffer.count)
    return count > 0 ? String(decoding: buffer[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self) : nil
  }
}
