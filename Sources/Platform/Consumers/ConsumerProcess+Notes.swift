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
    return Task { await recordTimelineGroups(warnsOfDatabase: buildsFiles, say: say) }
  }

  /// Runs until it is cancelled, because another platform may start later.
  private func recordTimelineGroups(warnsOfDatabase: Bool, say: (String) -> Void) async {
    let note: FolderNote = .timelineGroups(in: directory)
    var mustWarn: Bool = warnsOfDatabase
    var pause: Duration = .seconds(1)
    while !Task.isCancelled {
      if let groups = try? await timelineGroups() {
        do throws(DatabaseError) { try note.write(Set(note.lines() + groups).sorted()) } catch { say("\(error)") }
        if mustWarn, let group = groups.last(where: { GroupOwner(group: $0)?.isDatabase == true }) {
          say(
            "building SQLite views, although a platform on PostgreSQL has read these topics (group \(group)). "
              + "If you mean to run that platform, restart with \(ResultOptions.databaseVariable)")
        }
        mustWarn = mustWarn && groups.isEmpty
      }
      try? await Task.sleep(for: pause)
      pause = min(pause * 2, .seconds(60))
    }
  }

  private func timelineGroups() async throws -> [String] {
    let groups: [String] = try await Admin.connect(to: bootstrapServers).groups(timeout: .seconds(5)).map(\.id)
    return groups.filter { $0.hasPrefix(Sink.timeline.fileGroup) && GroupOwner(group: $0) != nil }
  }
}
