import KafkaClient
import PostgresResults
import Sinks
import Social

/// Fetches the committed offsets of the timeline's consumer group each second, for the store's `SplitBrainCheck`.
struct CommitWatch: Sendable {
  let servers: String
  let store: PostgresStore

  private static let timeout: Duration = .seconds(2)

  /// Runs until its task is cancelled.
  func run() async {
    while !Task.isCancelled {
      let group: String? = store.timelineGroup
      if let group { try? await follow(group) }
      // The gateway's first reads wait for the first offsets.
      try? await Task.sleep(for: .milliseconds(group == nil ? 20 : 500))
    }
  }

  /// Ends when the group or its coordinator changes.
  private func follow(_ group: String) async throws {
    let coordinator = try await coordinator(of: group)
    while store.timelineGroup == group {
      let response = try await coordinator.committedOffsets(of: [group], timeout: Self.timeout)
      guard let found = response.first, found.error == nil else { return }
      var offsets: FailoverFloor.Offsets = [:]
      for row in found.offsets where row.topic == SocialTopic.userActions.nameInCluster {
        offsets[PartitionName(.userActions, row.partition)] = row.offset
      }
      store.noteCommitted(offsets, of: group)
      try await Task.sleep(for: .seconds(1))
    }
  }

  private func coordinator(of group: String) async throws -> BrokerConnection {
    let admin = try await Admin.connect(to: servers, clientID: "streamsocial-gateway", timeout: Self.timeout)
    let address = try await admin.coordinator(of: group, timeout: Self.timeout).address
    return try await BrokerConnection.connect(to: address, clientID: "streamsocial-gateway", timeout: Self.timeout)
  }
}
