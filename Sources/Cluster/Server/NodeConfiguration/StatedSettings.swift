import Primitives
import Security
import Settings

/// The settings that an operator has stated, each with its line, and what is wrong with them.
///
/// A check records its problem and goes on, so that one attempt to start shows all problems.
struct StatedSettings: Sendable {
  /// The valid values, by name.
  var values: [String: String] = [:]
  private(set) var warnings: [String] = []
  /// The entry that counts for each name, in the order of the file.
  private(set) var entries: [PropertiesFile.Entry] = []
  private var problems: [(name: String, text: String)] = []
  /// The place in messages about a setting that has no line.
  private let file: String

  init(_ properties: PropertiesFile, file: String, in surroundings: Surroundings) throws(ConfigurationError) {
    self.file = file
    func resolve(_ isWanted: (String) -> Bool) throws(PropertiesFile.Problem) -> [PropertiesFile.Entry] {
      try properties.settings(from: surroundings.placeholders) { isWanted($0) && ListenerSettings.setting($0) != nil }
    }
    do { entries = try resolve { _ in false } } catch { throw ConfigurationError(error.description.visible) }
    // One at a time, to find every placeholder that cannot be replaced.
    for (index, entry) in entries.enumerated() where entry.value.contains("${") {
      do { entries[index] = try resolve { $0 == entry.key }[index] } catch {
        problems.append((entry.key, error.description))
      }
    }
    for entry in entries where !isRefused(line: entry.key) {
      review(entry, isFolder: surroundings.isFolder)
      let earlier = properties.entries.last { $0.key == entry.key && $0.origin == entry.origin && $0.line < entry.line }
      if let earlier, values[entry.key] != nil, earlier.value.trimmedAsInJava != entry.value {
        warn(line: entry.key, "\(entry.key) replaces the value of line \(earlier.line)")
      }
    }
  }

  // MARK: Values

  /// Whether there is a line for this setting, valid or not.
  func isStated(_ setting: Setting) -> Bool { entries.contains { $0.key == setting.name } }
  /// Whether there is a line with this name that is not one of the image's defaults.
  func isOperators(_ name: String) -> Bool { entries.contains { $0.key == name && !EnvironmentSettings.isDefault($0) } }
  func isRefused(_ setting: Setting) -> Bool { isRefused(line: setting.name) }
  func isRefused(line name: String) -> Bool { problems.contains { $0.name == name } }

  /// The stated value or the default. Nil if there is neither.
  func value(_ setting: Setting) -> SettingValue? { SettingSources(file: values).value(setting) }

  func value(_ setting: Setting, of listener: Endpoint, for mechanism: SaslMechanism? = nil) -> SettingValue? {
    values[name(setting, of: listener, for: mechanism)].flatMap(setting.usable) ?? setting.standardValue
  }

  /// The name of the line that counts for a listener: that of its mechanism, its own, or the one for all listeners.
  func name(_ setting: Setting, of listener: Endpoint, for mechanism: SaslMechanism? = nil) -> String {
    let prefixes = (mechanism.map { ["\($0.name.lowercased())."] } ?? []) + [""]
    let own = prefixes.map { ListenerSettings.name($0 + setting.name, of: listener.name) }
    return own.first { values[$0] != nil } ?? setting.name
  }

  /// Nil if the value is empty.
  func text(_ setting: Setting) -> String? { value(setting).flatMap { $0.description.isEmpty ? nil : $0.description } }
  func integer(_ setting: Setting) -> Int { Int(value(setting)?.number ?? 0) }

  /// A list's items. As in Kafka, an item that is repeated counts once.
  func list(_ setting: Setting) -> [String] {
    var seen: Set<String> = []
    return (value(setting)?.list ?? []).filter { seen.insert($0).inserted }
  }

  // MARK: Problems

  /// Records that the node cannot start because of this setting.
  mutating func refuse(_ setting: Setting, _ reason: String) { refuse(line: setting.name, reason) }
  mutating func refuse(line name: String, _ reason: String) { problems.append((name, "\(place(of: name)): \(reason)")) }

  /// Records that a setting is needed, unless its line was refused.
  mutating func miss(_ setting: Setting, _ advice: String) {
    if !isRefused(setting) { refuse(setting, "\(setting) is missing; \(advice)") }
  }

  mutating func warn(_ setting: Setting, _ reason: String) { warn(line: setting.name, reason) }
  mutating func warn(line name: String, _ reason: String) { warnings.append("\(place(of: name)): \(reason)".visible) }

  private func place(of name: String) -> String { entries.first { $0.key == name }?.place ?? file }

  var hasProblems: Bool { !problems.isEmpty }

  /// All problems, in the order of their lines.
  var error: ConfigurationError {
    let position = Dictionary(uniqueKeysWithValues: zip(entries.map(\.key), 0...))
    let texts = problems.sorted { position[$0.name, default: .max] < position[$1.name, default: .max] }.map(
      \.text.visible)
    let heading = texts.count > 1 ? ["the settings have \(texts.count) problems:"] : []
    return ConfigurationError((heading + texts).joined(separator: "\n  "))
  }

  func withLines(_ message: String) -> String {
    let words = Set(message.split { !$0.isLetter && $0 != "." }.map(String.init))
    let named = entries.filter { ListenerSettings.setting($0.key).map { words.contains($0.name) } ?? false }
    return message + named.map { "\n  " + "\($0.place): \($0.key)".visible }.joined()
  }
}

extension Unicode.Scalar {
  /// Whether an editor shows nothing for it, or something that looks like a space.
  var isInvisible: Bool {
    properties.generalCategory == .control || properties.isDefaultIgnorableCodePoint
      || (properties.isWhitespace && self != " ")
  }

  var codePoint: String { "<U+\(String(0x1000000 + value, radix: 16).uppercased().suffix(value > 0xffff ? 6 : 4))>" }
}

extension String {
  /// The text for a message, with code points in place of invisible characters.
  var visible: String { unicodeScalars.map { $0.isInvisible ? $0.codePoint : String($0) }.joined() }
}
