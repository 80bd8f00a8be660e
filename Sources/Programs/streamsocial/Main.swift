import CRelease
import ClusterHost
import CommandLineTool
import Libc
import Primitives

@main
struct StreamSocial {
  static let version = String(cString: release_version())

  static func main() async {
    // Only the owner may read the cluster's folders and files.
    umask(0o077)
    let code = await Program.run(
      CommandConfig.added(to: Commands.root, withProfiles: true), version: version, SecretArguments.takeOwn(),
      program: Shell.word(Shell.program),
      explain: { SharedOptions.explain(KafkaNames.suggestingSetting($0), $1) })
    if code == .success, Terminal.hasLostOutput {
      Terminal.printError("error: the command succeeded, but its output is incomplete, because the disk is full")
      endProcess(ExitCode.failure.rawValue)
    }
    endProcess(code.rawValue)
  }
}
