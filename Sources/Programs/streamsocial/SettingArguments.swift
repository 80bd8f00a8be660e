import Administration
import CommandLineTool

/// Settings on the command line.
enum SettingArguments {
  static let pairs = Positional(
    "KEY=VALUE", help: "The settings to set; times and sizes can have units, as in 3d or 10GB", optional: true,
    repeats: true)
  static let unset = Option.repeated("unset", "K", help: "Return this setting to its default")

  /// Splits each `KEY=VALUE`, and converts its unit.
  static func values(
    _ texts: some Sequence<String>, _ arguments: Arguments
  ) throws(UsageError) -> [(name: String, value: String)] {
    var values: [(name: String, value: String)] = []
    for text in texts {
      guard let equals = text.firstIndex(of: "="), equals != text.startIndex else {
        throw UsageError("a setting must have the form KEY=VALUE; got “\(text)”", path: arguments.path)
      }
      let name = String(text[..<equals])
      do throws(SettingUnits.Problem) {
        values.append((name, try SettingUnits.plain(String(text[equals...].dropFirst()), of: name)))
      } catch {
        throw UsageError(error.description, path: arguments.path)
      }
    }
    return values
  }

  /// The same, followed by the settings of `--unset`.
  static func changes(_ texts: some Sequence<String>, _ arguments: Arguments) throws(UsageError) -> [SettingChange] {
    let set: [SettingChange] = try values(texts, arguments).map { ($0.name, $0.value) }
    return set + arguments[unset].map { ($0, nil) }
  }
}
