import Database
import KafkaClient
import Libc
import Sinks

/// What an erasure must know about the platform's folder.
extension ConsumerProcess {
  /// Call it before this process leaves its `InstanceMark`. A full disk must not keep a consumer from starting.
  func updateNotes(say: (String) -> Void, until isStopped: () -> Bool) async {
    do throws(DatabaseError) {
      try FolderNote.topicPrefix(in: directory).write(TopicPrefix.ofThisProcess)
      guard database == nil, hasRunWithoutFiles, let group = await databaseGroup(until: isStopped) else { return }
      say(
        "building SQLite views, although this platform seems to have used PostgreSQL (group \(group)). "
          + "If that is a mistake, restart it with \(ResultOptions.databaseVariable)")
      try FolderNote.formerDatabase(in: directory).write(group)
    } catch { say("\(error)") }
  }

  private var hasRunWithoutFiles: Bool {
    let folder = SinkDirectory(directory, sink)
    return access("\(folder.path)/instance-\(instance)", F_OK) == 0 && (try? folder.generations().isEmpty) == true
  }

  /// A group of a platform on PostgreSQL. Gives coordinators that are starting 15 s.
  private func databaseGroup(until isStopped: () -> Bool) async -> String? {
    let end: ContinuousClock.Instant = .now + .seconds(15)
    while .now < end, !isStopped() {
      if let admin = try? await Admin.connect(to: bootstrapServers, timeout: .seconds(1), end: end),
        let groups = try? await admin.groups(timeout: .seconds(2))
      {
        return groups.map(\.id).filter { GroupOwner(group: $0)?.isDatabase == true }.max()
      }
      try? await Task.sleep(for: .milliseconds(250))
    }
    return nil
  }
}
