/// Runs a program that consists of commands: prints errors to stderr and returns an exit code.
public enum Program {
  /// Parses `words` (without the program's name) and runs the command. Never throws: an error of the command is printed
  /// as `error: …` and becomes an exit code.
  ///
  /// - Parameter program: what the user types to start the program, if it is not its name.
  /// - Parameter explain: adds to an error what the user can do about it.
  public static func run(
    _ root: Command, version: String, _ words: [String], program: String? = nil,
    explain: @Sendable (any Error, Arguments) -> any Error = { error, _ in error }
  ) async -> ExitCode {
    if words == ["--version"] || words == ["version"] {
      Terminal.print("\(root.name) \(version)")
      return .success
    }
    do {
      switch try Parser.parse(words, root: root) {
      case .help(let command, let path):
        Terminal.printStyled(
          Help.text(
            for: command, path: path, program: program, coloured: Terminal.outputHasColour,
            width: Terminal.outputIsTerminal ? Terminal.width : nil))
        return .success
      case .run(let command, let arguments):
        do { return try await command.run?(arguments) ?? .success } catch { throw explain(error, arguments) }
      }
    } catch let error as UsageError {
      let program = program ?? root.name
      let called = ([program] + error.path.dropFirst()).joined(separator: " ")
      Terminal.printError("error: \(error.description.replacing(" \(root.name) ", with: " \(program) "))")
      Terminal.printError("See: \(called) --help")
      return .usage
    } catch let code as ExitCode {
      return code
    } catch {
      Terminal.printError("error: \(error)")
      return (error as? any ExitCoded)?.exitCode ?? .failure
    }
  }
}
