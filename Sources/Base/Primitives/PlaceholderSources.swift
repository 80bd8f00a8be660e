import Libc

/// Where the values of placeholders come from. Each function returns nil for something that does not exist.
public struct PlaceholderSources: Sendable {
  var variable: @Sendable (_ name: String) -> String?
  var text: @Sendable (_ path: String) -> String?
  /// The absolute path without links and `..`.
  var realPath: @Sendable (_ path: String) -> String?

  /// No variables and no files, as in a simulation.
  public static let none = PlaceholderSources(variable: { _ in nil }, text: { _ in nil }, realPath: { _ in nil })

  /// The environment of this process, and the files of this machine.
  public static let system = PlaceholderSources(
    variable: { environmentVariable($0) }, text: { SmallFile.text(of: $0) }, realPath: { resolvedPath($0) })
}
