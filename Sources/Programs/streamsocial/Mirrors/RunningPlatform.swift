import ClusterConnection
import ClusterQueries
import Mirroring
import Primitives
import Sinks
import Social
import Takeover

/// Keeps a rejoin from truncating the topics of a running platform.
///
/// A truncated log grows again at once, under the same leader. The consumers would not notice: their views would keep
/// the discarded events, and lack as many of the source's.
struct RunningPlatform {
  /// A member that has stopped stays in its group for a session of 6 s, which a new coordinator begins anew.
  private static let departureMilliseconds: Int64 = 15_000
  private static let groupNames: [String] = Sink.allCases.map(\.rawValue) + ["notification-webhook"]

  let pair: ClusterPair
  let truncatedTopics: Set<String>

  /// Throws unless the platform has stopped. Waits for members that may have just ended. Blocks.
  func requireStopped() throws {
    let prefixes: Set<String> = Set(truncatedTopics.compactMap(Self.prefix(ofTopic:)))
    guard !prefixes.isEmpty else { return }
    let cluster = ClusterAccess(pair.here.link)
    let began: Int64 = pair.workstation.now
    while case let groups = try activeGroups(in: cluster, prefixes: prefixes), !groups.isEmpty {
      guard pair.workstation.now - began < Self.departureMilliseconds else {
        throw TakeoverError(
          .refused,
          "nothing is discarded while a platform runs on this cluster, because its views would miss the source's "
            + "events. These groups have members: \(groups.listed). Stop the platform on all machines, or restart `up` "
            + "with --gateway-port 0, and repeat the command. \(progress)")
      }
      wait(for: "the platform's groups still have members")
    }
  }

  /// What the rejoin has done before it is refused.
  private var progress: String {
    let saved: DivergedRecords = pair.workstation.saved
    let files: String = ([saved.path] + [saved.deletionsPath].compactMap(\.self)).joined(separator: " and ")
    let savings: String = saved.count > 0 ? ", and their diverged records are saved to \(files)" : ""
    return "The topics are read-only now" + savings
  }

  /// Nil if the topic is not a platform's.
  private static func prefix(ofTopic topic: String) -> String? {
    SocialTopic.allCases.first { topic.hasSuffix($0.name) }.map { String(topic.dropLast($0.name.count)) }
  }

  private func activeGroups(in cluster: ClusterAccess, prefixes: Set<String>) throws -> [String] {
    let names: [String] = prefixes.flatMap { prefix in Self.groupNames.map { prefix + $0 } }
    let deadline: Int64 = pair.workstation.now + pair.timeoutMilliseconds
    do {
      let groups: [GroupFacts] = try cluster.insist(about: .allTopics) { cluster in
        try cluster.coordinators.groups(requiresStable: false) { id in names.contains { Self.isGroup(id, of: $0) } }
      } beforeRetry: { error in
        guard pair.workstation.now < deadline else { throw error }
        wait(for: error.description)
      }
      return groups.filter { $0.hasMembers && !Self.readsOnlyOtherTopics($0) }.map(\.id)
    } catch let error as QueryError {
      throw TakeoverError(error.kind, "nothing is discarded, because a platform may still run here: \(error)")
    }
  }

  /// The group of a generation in PostgreSQL ends in its number, as another application's may.
  private static func isGroup(_ id: String, of name: String) -> Bool {
    id == name || id.hasPrefix(name + "-") && id.last?.isNumber == true
  }

  private static func readsOnlyOtherTopics(_ group: GroupFacts) -> Bool {
    guard let offsets = group.offsets, !offsets.isEmpty else { return false }
    return offsets.keys.allSatisfy { prefix(ofTopic: $0.topic) == nil }
  }

  private func wait(for reason: String) {
    pair.workstation.show(progress: "Waiting: \(reason)")
    pair.workstation.pause(milliseconds: 250)
  }
}
