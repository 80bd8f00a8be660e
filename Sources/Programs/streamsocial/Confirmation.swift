import ClusterHost
import CommandLineTool

/// Asks the user before a change that cannot be undone.
enum Confirmation {
  static let yes = Option.flag("yes", short: "y", help: "Do not ask for confirmation").alsoCalled("--no-confirm")
  static let dryRun = Option.flag("dry-run", help: "Only show what would happen")
  static let options = [dryRun.spec, yes.spec]

  /// Prints the warnings, and throws unless the user accepts them. `--force` includes `--yes`, and a dry run needs
  /// neither.
  static func require(_ warnings: [String], _ arguments: Arguments) async throws {
    for warning in warnings { Terminal.printError("warning: \(warning)") }
    if warnings.isEmpty { return }
    Terminal.printError("cluster: \(try cluster(arguments))")
    if arguments[yes] || arguments[Topics.force] || arguments[dryRun] { return }
    let input = try InputSource()
    guard input.isTerminal, Terminal.errorIsTerminal else {
      throw ClusterError(.notPossible, "nothing was changed. To confirm, add --yes")
    }
    Terminal.write("Continue? [y/N] ", to: 2)
    let answer = String(decoding: try await input.chunk(), as: UTF8.self).filter { !$0.isWhitespace }
    guard ["y", "yes"].contains(answer.lowercased()) else { throw ClusterError(.notPossible, "nothing was changed") }
  }

  /// A default profile or a variable may have chosen the cluster, so the command line need not show it.
  private static func cluster(_ arguments: Arguments) throws -> String {
    switch SharedOptions.place(arguments) {
    case .servers(let servers): servers + (CommandConfig.profile.map { " (profile \($0.name))" } ?? "")
    case .directory: try SharedOptions.servers(arguments)
    }
  }

  static let unchanged = "Nothing was changed (--dry-run)."
}
