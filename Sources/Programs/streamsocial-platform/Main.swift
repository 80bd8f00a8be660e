import CRelease
import ClusterHost
import CommandLineTool
import Primitives

/// The social platform's processes: the consumers and the gateway.
@main
struct StreamSocialPlatform {
  static let version = String(cString: release_version())

  static let root = Command(
    "streamsocial-platform", summary: "The social platform's processes, on any Kafka cluster",
    examples: GatewayCommand.command.examples + ConsumerCommand.command.examples,
    subcommands: [GatewayCommand.command, ConsumerCommand.command, EraserCommand.command, TokenCommand.command])

  static func main() async {
    let code = await Program.run(
      CommandConfig.added(to: root), version: version, Array(CommandLine.arguments.dropFirst()))
    endProcess(code.rawValue)
  }
}
