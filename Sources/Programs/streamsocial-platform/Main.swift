import CRelease
import ClusterHost
import CommandLineTool
import Libc
import PosixFiles
import Primitives

/// The social platform's processes: the consumers and the gateway.
@main
struct StreamSocialPlatform {
  static let version = String(cString: release_version())

  static let root = Command(
    "streamsocial-platform", summary: "The social platform's processes, on any Kafka cluster",
    examples: GatewayCommand.command.examples + ConsumerCommand.command.examples,
    subcommands: [GatewayCommand.command, ConsumerCommand.command, EraserCommand.command].map(keepingViewsPrivate)
      + [TokenCommand.command])

  /// The same command, which first closes the platform's folders to other accounts.
  private static func keepingViewsPrivate(_ command: Command) -> Command {
    guard let run = command.run else { return command }
    var command = command
    command.run = { arguments in
      let directory = arguments[ConsumerCommand.dataDirectory] + "/platform"
      // A consumer's folder may be a link to another disk.
      let folders = (LocalFiles.names(in: directory) ?? []).map { "\(directory)/\($0)" }
      for folder in [directory] + folders { PrivateFolder.tighten(folder) }
      return try await run(arguments)
    }
    return command
  }

  static func main() async {
    // Only the owner may read the views.
    umask(0o077)
    let code = await Program.run(
      CommandConfig.added(to: root), version: version, SecretArguments.takeOwn())
    endProcess(code.rawValue)
  }
}
