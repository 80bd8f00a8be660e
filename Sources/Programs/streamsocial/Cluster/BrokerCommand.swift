import ClusterHost
import CommandLineTool

/// `streamsocial broker`: one node in the foreground. The process replaces itself with `streamsocial-broker`, so a
/// node in production has no code of this tool in memory.
enum BrokerCommand {
  static let config = Option.text("config", "FILE", kind: .path, help: "Kafka's server.properties").required()

  static let command: Command = Command(
    "broker", summary: "Run one broker in the foreground",
    discussion: "Properties have the same names as in Kafka. docs/reference/settings.md lists additional ones.",
    options: [config.spec],
    examples: [Example("streamsocial broker --config /etc/streamsocial/server.properties", "one of three machines")]
  ) { arguments in
    try BrokerExecutable.become(["--config", arguments[config]])
  }
}
