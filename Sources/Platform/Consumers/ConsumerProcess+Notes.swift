import Database
import KafkaClient
import Sinks

/// What an erasure must know about the platform's folder.
extension ConsumerProcess {
  /// Call it before the first view is built. A full disk or a missing coordinator must not delay the consumer.
  func startUpdatingNotes(say: @escaping @Sendable (String) -> Void) -> Task<Void, Never> {
    do throws(DatabaseError) {
      try FolderNote.topicPrefix(in: directory).write([TopicPrefix.ofThisProcess])
    } catch { say("\(error)") }
    let buildsFiles: Bool = database == nil && (try? SinkDirectory(directory, sink).generations().isEmpty) == true
    return Task {
      let groups: [String] = await recordTimelineGroups(say: say)
      guard buildsFiles, let group = groups.last(where: { GroupOwner(group: $0)?.isDatabase == true }) else { return }
      say(
        "building SQLite views, although a platform on PostgreSQL has read these topics (group \(group)). "
          + "If you mean to run that platform, restart with \(ResultOptions.databaseVariable)")
    }
  }

  /// Repeats until all brokers answer and this platform has joined a group. Returns the groups that exist then.
  private func recordTimelineGroups(say: (String) -> Void) async -> [String] {
    let note: FolderNote = .timelineGroups(in: directory)
    var pause: Duration = .milliseconds(250)
    while !Task.isCancelled {
      let (groups, isComplete) = await timelineGroups()
      do throws(DatabaseError) {
        try note.write(Set(note.lines + groups).sorted())
        if isComplete, groups.contains(where: { GroupOwner(group: $0)?.isDatabase == (database != nil) }) {
          return groups
        }
      } catch { say("\(error)") }
      try? await Task.sleep(for: pause)
      pause = min(pause * 2, .seconds(300))
    }
    return []
  }

  private func timelineGroups() async -> (groups: [String], isComplete: Bool) {
    var isComplete: Bool = true
    guard let admin = try? await Admin.connect(to: bootstrapServers),
      let groups = try? await admin.groups(timeout: .seconds(5), skipping: { _, _ in isComplete = false })
    else { return ([], false) }
    let names: [String] = groups.map(\.id).filter { GroupOwner(group: $0) != nil }
    return (names.filter { $0.hasPrefix(Sink.timeline.fileGroup) }, isComplete)
  }
}
