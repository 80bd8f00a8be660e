/// A topic that belongs to a social platform, under any topic prefix, and the changes that would harm that platform.
package struct PlatformTopic: Sendable {
  /// A new value, or nil to return to the brokers' default.
  package typealias Change = (name: String, value: String?)

  package let name: String

  private static let expiring = [
    "content-interactions", "content-interactions-history", "system-events", "system-events-history",
  ]

  /// Nil unless another of the platform's topics exists with the same prefix. Any program may use one such name.
  package init?(_ name: String, among existing: [String]) {
    let known: [String] = PermanentTopic.names + Self.expiring
    guard let own = known.first(where: { name.hasSuffix($0) }) else { return nil }
    let prefix = String(name.dropLast(own.count))
    guard known.contains(where: { $0 != own && existing.contains(prefix + $0) }) else { return nil }
    self.name = name
  }

  private var isPermanent: Bool { PermanentTopic.hasName(name) }

  /// The settings with which to create it.
  package func settings(adding chosen: [PermanentTopic.Entry]) -> [PermanentTopic.Entry] {
    let own: [PermanentTopic.Entry] = isPermanent ? PermanentTopic.settings : []
    return own.filter { entry in !chosen.contains { $0.name == entry.name } } + chosen
  }

  /// Why these changes are never allowed. Nil if they are.
  package func refusal(of changes: [Change]) -> String? {
    let compacts = changes.contains { $0.name == "cleanup.policy" && PermanentTopic.compacts($0.value ?? "") }
    guard compacts else { return nil }
    return "\(name) is a topic of the social platform. Compaction would keep only the last event of each user or post, "
      + "and destroy all others. Nothing was changed. To remove a post or an account, send the event delete or "
      + "account_deleted"
  }

  /// Why these changes must be forced. Nil if they are harmless.
  package func harm(of changes: [Change]) -> String? {
    guard isPermanent, let limit = changes.first(where: { PermanentTopic.isLimit($0.name, $0.value) }) else {
      return nil
    }
    let change: String = limit.value.map { "\(limit.name)=\($0)" } ?? "the brokers' default for \(limit.name)"
    return "\(name) has the social platform's only permanent copy of its records, and \(change) can delete them. "
      + "The platform removes such a limit at each start"
  }

  /// Why its deletion must be forced. Nil if it need not.
  package var harmOfDeletion: String? {
    isPermanent ? "\(name) has the social platform's only permanent copy of its records" : nil
  }

  /// Why new partitions must be forced.
  package var harmOfGrowth: String {
    "\(name) is a topic of the social platform, which stops if it gets more partitions. "
      + "`streamsocial repartition` copies its events to larger topics"
  }
}
