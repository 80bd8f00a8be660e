import CommandLineTool
import JSON
import Libc
import Primitives

/// Keeps the values of options that may contain a secret out of the process list, which every account can read.
///
/// A child process gets them in a variable, which only its owner can read. Those that the user typed are overwritten.
package enum SecretArguments {
  private static let variable = "STREAMSOCIAL_SECRET_ARGUMENTS"
  private static let options: Set<Substring> = [
    "--broker-property", "--check-url", "--database", "--jwt-key", "--metrics-url", "--notify-url", "--webhook",
    "--schema-registry",
  ]

  /// The same command, with these options in its environment. It must start one of our programs.
  static func hiding(_ command: ChildProcess.Command) -> ChildProcess.Command {
    let words = command.arguments
    var secret: Set<Int> = []
    for (index, start) in values(in: words) { secret.formUnion(start == 0 ? [index - 1, index] : [index]) }
    guard !secret.isEmpty else { return command }
    var hidden = command
    hidden.arguments = words.indices.filter { !secret.contains($0) }.map { words[$0] }
    let passed: [String] = secret.sorted().map { words[$0] }
    hidden.environment.append((variable, passed.json.text()))
    return hidden
  }

  /// The arguments of this process, without its name. Call it once, at the start.
  package static func takeOwn() -> [String] {
    let typed = CommandLine.arguments
    for (index, start) in values(in: typed) {
      guard let word = CommandLine.unsafeArgv[index] else { continue }
      memset(word + start, Int32(UInt8(ascii: "*")), strlen(word + start))
    }
    guard let passed = (try? JSON(parsing: Shell.environment(variable) ?? "[]"))?.array else {
      Terminal.printError("error: \(variable) must be a JSON array of arguments")
      endProcess(ExitCode.usage.rawValue)
    }
    unsetenv(variable)
    return Array(typed.dropFirst()) + passed.compactMap(\.string)
  }

  /// The words that have the value of such an option, and the byte at which it starts.
  private static func values(in words: [String]) -> [(index: Int, start: Int)] {
    words.indices.compactMap { index -> (index: Int, start: Int)? in
      if index > 0, options.contains(words[index - 1][...]) { return (index, 0) }
      let name = words[index].prefix { $0 != "=" }
      return options.contains(name) && words[index].contains("=") ? (index, name.utf8.count + 1) : nil
    }
  }
}
