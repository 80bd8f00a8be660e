import ClusterHost
import CommandLineTool
import KafkaClient
import Settings

/// Suggestions for users who know Apache Kafka's tools or rpk.
enum KafkaNames {
  /// For each of our commands, what users type for it. See `Command.equivalents`.
  static let commands: [String: [String]] = [
    "acls": ["permissions", "authorization"],
    "acls allow": ["acls add", "acls create", "acls grant"],
    "acls remove": ["acls delete", "acls revoke"],
    "balance": [
      "reassign-partitions", "reassign", "rebalance", "leader-election", "topics reassign", "nodes rebalance",
    ],
    "broker": ["server-start", "server"],
    "bucket": ["backup", "tiered-storage", "s3"],
    "certificates": ["tls", "ssl", "certs"],
    "consume": ["console-consumer", "consumer"],
    "consume --share-group": ["console-share-consumer"],
    "down": ["server-stop", "shutdown"],
    "groups": ["consumer-groups", "consumer-group", "share-groups"],
    "groups config": ["configs", "config", "groups alter"],
    "groups describe": ["lag", "groups lag", "groups offsets", "groups members"],
    "groups seek": ["reset-offsets", "groups reset-offsets", "groups reset", "groups rewind"],
    "log dump": ["dump-log"],
    "mirror": ["mirror-maker", "connect-mirror-maker", "mirrormaker", "migrate"],
    "mirror create --rejoin": ["failback", "mirror failback"],
    "mirror promote": ["failover", "mirror failover"],
    "mirror status": ["mirror describe", "mirror lag"],
    "mirror switch": ["failover", "mirror failover", "mirror switchover", "mirror cutover"],
    "nodes": ["brokers", "cluster"],
    "nodes config": ["configs", "config", "nodes alter"],
    "nodes keep": ["nodes recommission"],
    "nodes list": ["log-dirs", "nodes describe"],
    "nodes remove": ["decommission", "nodes decommission", "nodes drain", "nodes unregister", "nodes delete"],
    "nodes restart": ["restart", "rolling-restart", "upgrade", "nodes rolling-restart", "nodes upgrade"],
    "produce": ["console-producer", "producer"],
    "profiles": ["context", "contexts"],
    "quotas": ["client-quotas"],
    "replicate": ["replication-factor", "topics replication-factor"],
    "status": ["cluster", "health"],
    "topics alter": ["configs", "config", "topics config", "topics alter-config"],
    "topics delete-records": ["delete-records", "topics trim", "topics truncate", "topics purge"],
    "topics describe": ["get-offsets", "topics offsets"],
    "topics save": ["backup", "topics backup", "topics export"],
    "transactions abort": ["transactions forceTerminateTransaction"],
    "transactions list": ["transactions find-hanging"],
    "users create": ["users add", "users alter", "users update"],
    "voters": ["metadata-quorum", "quorum", "controllers"],
    "voters add": ["voters add-controller"],
    "voters list": ["voters describe"],
    "voters remove": ["voters remove-controller"],
  ]

  /// Adds the likely name to a broker's error about an unknown setting. The broker keeps Apache Kafka's exact message.
  static func suggestingSetting(_ error: any Error) -> any Error {
    guard error is BrokerError, let match = "\(error)".firstMatch(of: /Unknown (topic|group) config name: ([\w.\-]+)/)
    else { return error }
    let settings = match.1 == "topic" ? TopicSettings.table.all : GroupSettings.table.all
    let typed = match.2.lowercased()
    let byBrokerName = settings.first { $0.inherits.contains { [typed, "log.\(typed)"].contains($0.name) } }
    guard let name = byBrokerName?.name ?? Suggestion.closest(to: typed, among: settings.map(\.name)), name != match.2
    else { return error }
    return ClusterError(.refused, "\(error). Did you mean \(name)?")
  }
}
