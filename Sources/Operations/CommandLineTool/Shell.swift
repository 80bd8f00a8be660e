import Libc

/// Builds commands in messages, so that users can paste them into a shell.
public enum Shell {
  /// How to start `streamsocial` here: its name if it is in the search path, otherwise its path. The launcher passes what
  /// the user typed in `STREAMSOCIAL_PROGRAM`.
  public static let program =
    environment("STREAMSOCIAL_PROGRAM") ?? program(typed: CommandLine.arguments.first ?? "", path: environment("PATH"))

  /// A complete `streamsocial` command.
  public static func command(_ words: String) -> String { "\(word(program)) \(words)" }

  static func program(typed: String, path: String?) -> String {
    let name = "streamsocial"
    let isFound = (path ?? "").split(separator: ":").contains { access("\($0)/\(name)", X_OK) == 0 }
    return isFound || !typed.hasSuffix("/\(name)") ? name : typed
  }

  /// Nil if the variable is empty or not set.
  public static func environment(_ name: String) -> String? {
    environmentVariable(name).flatMap { $0.isEmpty ? nil : $0 }
  }

  /// The word, in single quotes if a shell would change it.
  public static func word(_ text: String) -> String {
    let plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-:,/"
    if !text.isEmpty, !text.hasPrefix("-"), text.allSatisfy({ plain.contains($0) }) { return text }
    return "'" + text.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
  }
}
