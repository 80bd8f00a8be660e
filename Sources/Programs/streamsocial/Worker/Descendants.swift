import CProcesses
import ClusterHost
import Libc
import Primitives

/// The descendants of this process that start after this value is created.
///
/// On Linux, the worker is a subreaper, so this includes daemons and other process groups. Elsewhere it only covers
/// `processGroup`.
struct Descendants: Sendable {
  /// The start time distinguishes processes that reuse an id.
  private struct Identity: Hashable {
    let id: Int32
    let startTime: Substring
  }

  var processGroup: Int32?
  private let earlier: Set<Identity>

  /// The time between SIGTERM and SIGKILL.
  private static let killDelay = Duration.seconds(3)

  /// No command may be running.
  init() { earlier = reap_children(0) ? Set(Self.running(excluding: [])) : [] }

  var isEmpty: Bool { targets.isEmpty }

  /// Sends SIGTERM, then SIGKILL, and blocks until all have exited.
  func terminate() {
    guard send(SIGTERM) else { return }
    if !pollUntil(timeout: Self.killDelay, { isEmpty }) { killAll() }
  }

  /// Repeats SIGKILL, because a process may fork meanwhile. Gives up on those that cannot be killed.
  func killAll() { pollUntil(timeout: Self.killDelay) { !send(SIGKILL) } }

  /// Returns false if no process is left.
  private func send(_ signal: Int32) -> Bool {
    let targets = targets
    for target in targets { kill(target, signal) }
    return !targets.isEmpty
  }

  /// Arguments for `kill`.
  private var targets: [Int32] {
    #if os(Linux)
      return Self.running(excluding: earlier).map(\.id)
    #else
      return processGroup.map { kill(-$0, 0) == 0 ? [-$0] : [] } ?? []
    #endif
  }

  /// Parents come before their children. The descendants of excluded processes are excluded, too.
  private static func running(excluding excluded: Set<Identity>) -> [Identity] {
    var children: [Int32: [Identity]] = [:]
    for id in (LocalFiles.names(in: "/proc") ?? []).compactMap({ Int32($0) }) {
      // See proc_pid_stat(5). The command name in parentheses may contain any character.
      guard let line = SmallFile.bytes(of: "/proc/\(id)/stat"), let nameEnd = line.lastIndex(of: UInt8(ascii: ")"))
      else { continue }
      let fields = String(decoding: line[(nameEnd + 1)...], as: UTF8.self).split(separator: " ")
      guard fields.count > 19, fields[0] != "Z", let parent = Int32(fields[1]) else { continue }
      let process = Identity(id: id, startTime: fields[19])
      if !excluded.contains(process) { children[parent, default: []].append(process) }
    }
    var found: [Identity] = []
    var parents = [getpid()]
    while let parent = parents.popLast() {
      let next = children.removeValue(forKey: parent) ?? []
      found += next
      parents += next.map(\.id)
    }
    return found
  }
}
