extension PropertiesFile {
  /// Why a file cannot be used. It names the line, and never quotes a value, which could be a password.
  public struct Problem: Error, Equatable, CustomStringConvertible {
    public let description: String

    init(_ entry: Entry, _ text: String) { description = "\(entry.place): \(entry.key) \(text)" }
  }

  /// The settings as Kafka sees them: the last entry of each key, with placeholders replaced, and trimmed.
  /// `config.providers` and its parameters are used here, and are not in the result.
  ///
  /// - Parameter isUsed: whether the caller uses a key. The placeholders of other keys stay as they are.
  public func settings(from sources: PlaceholderSources, isUsed: (String) -> Bool) throws(Problem) -> [Entry] {
    if let entry = entries.first(where: \.hasMalformedEscape) {
      throw Problem(entry, #"has \u without four hexadecimal digits after it; for a backslash, write \\"#)
    }
    let providers = ConfigProviders(file: self, sources: sources)
    var seen: Set<String> = []
    var settings: [Entry] = []
    for var entry in entries.reversed().filter({ seen.insert($0.key).inserted }).reversed() {
      if entry.key == ConfigProviders.key || entry.key.hasPrefix(ConfigProviders.key + ".") { continue }
      if isUsed(entry.key) { entry.value = try providers.resolvedValue(of: entry) }
      entry.value = entry.value.trimmedAsInJava
      settings.append(entry)
    }
    return settings
  }
}
