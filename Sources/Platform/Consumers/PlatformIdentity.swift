import KafkaClient
import Libc
import Primitives
import Sinks

/// Tells one platform from another: by its machine and its folder of results. The consumers have it in their client id.
///
/// Two platforms with files on one cluster would take each other's places in the groups, and neither would have whole results.
public struct PlatformIdentity: Sendable, Equatable {
  /// A member that died stays in its group for a session of 6 s. One that stays longer is alive.
  private static let longestWait = Duration.seconds(8)
  private static let timeout = Duration.seconds(1)

  /// Such as `db1/5f3a09c2`.
  public let name: String

  /// `directory` has the sinks' folders. It is created if it is missing.
  public init(directory: String) {
    SinkDirectory.create(directory)
    var host = [CChar](repeating: 0, count: 256)
    gethostname(&host, host.count - 1)
    var status = stat()
    var folder = ContentHash()
    if stat(directory, &status) == 0 { folder.add(UInt64(status.st_ino)) }
    if let path = resolvedPath(directory) { folder.add(path.utf8) }
    let machine = String(nullTerminated: host)
    name = "\(machine)/\(String(folder.value >> 32, radix: 16))"
  }

  /// Gateways of the previous release refuse writes while a consumer's client id lacks the suffix.
  static func clientID(of sink: Sink, on name: String) -> String { "streamsocial-\(sink.rawValue)@\(name)+v2" }

  func clientID(of sink: Sink) -> String { Self.clientID(of: sink, on: name) }

  static func instanceID(of sink: Sink, _ instance: Int) -> String { "\(sink.rawValue)-\(instance)" }

  /// Throws if another platform has a living member in one of these groups. Waits until members of one that has just
  /// ended are gone, or until `isStopped`. A group that cannot be asked counts as free.
  public func requireAlone(
    in sinks: [Sink], on bootstrapServers: String, say: (String) -> Void, until isStopped: () -> Bool = { false }
  ) async throws(ConsumerError) {
    var deadline = ContinuousClock.now + Self.longestWait
    var hasSaid = false
    var coordinators: [Sink: Set<Int32>] = [:]
    while !isStopped(), let (sink, member, coordinator) = await stranger(in: sinks, bootstrapServers) {
      // A new coordinator gives every member a new session, also a dead one.
      if coordinators[sink, default: []].insert(coordinator).inserted { deadline = .now + Self.longestWait }
      guard ContinuousClock.now < deadline else {
        throw .otherPlatform(sink, member: member.clientID, host: member.host)
      }
      if !hasSaid { say("another platform has a member in the group \(sink.rawValue); waiting to see if it has ended") }
      hasSaid = true
      try? await Task.sleep(for: .milliseconds(250))
    }
  }

  private func stranger(
    in sinks: [Sink], _ bootstrapServers: String
  ) async -> (Sink, GroupDescription.Member, coordinator: Int32)? {
    let end = ContinuousClock.now + Self.timeout * 2
    guard let admin = try? await Admin.connect(to: bootstrapServers, timeout: Self.timeout, end: end) else {
      return nil
    }
    for sink in sinks {
      guard let group = try? await admin.members(of: sink.fileGroup, timeout: Self.timeout) else { continue }
      let stranger = group.members.first { member in
        member.clientID.hasPrefix("streamsocial-\(sink.rawValue)@") && member.clientID != clientID(of: sink)
      }
      if let stranger { return (sink, stranger, group.coordinator) }
    }
    return nil
  }
}
