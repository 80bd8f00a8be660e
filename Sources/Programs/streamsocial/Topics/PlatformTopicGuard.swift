import ClusterHost
import CommandLineTool
import KafkaClient
import TopicRules

/// Keeps the `topics` commands from harming a social platform, unless they get `--force`.
struct PlatformTopicGuard {
  private let existing: [String]
  private let isForced: Bool

  init(_ admin: Admin, _ arguments: Arguments, creating new: [String] = []) async throws {
    existing = try await admin.topics(timeout: SharedOptions.patience(arguments)).map(\.name) + new
    isForced = arguments[Topics.force]
  }

  /// The settings with which to create a topic.
  func settings(ofNew name: String, chosen: [PermanentTopic.Entry]) throws -> [PermanentTopic.Entry] {
    try checkChanges(of: name, chosen.map { ($0.name, $0.value) })
    return PlatformTopic(name, among: existing)?.settings(adding: chosen) ?? chosen
  }

  func checkChanges(of name: String, _ changes: [PlatformTopic.Change]) throws {
    guard let topic = PlatformTopic(name, among: existing) else { return }
    if let refusal = topic.refusal(of: changes) { throw ClusterError(.notPossible, refusal) }
    try requireForce(against: topic.harm(of: changes))
  }

  func checkGrowth(of name: String) throws {
    try requireForce(against: PlatformTopic(name, among: existing)?.harmOfGrowth)
  }

  func checkDeletion(of name: String) throws {
    try requireForce(against: PlatformTopic(name, among: existing)?.harmOfDeletion)
  }

  private func requireForce(against harm: String?) throws {
    guard let harm, !isForced else { return }
    throw ClusterError(.notPossible, "\(harm). Nothing was changed. To do it anyway, add --force")
  }
}
