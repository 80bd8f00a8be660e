/// Replaces `${PROVIDER:KEY}` and `${PROVIDER:PATH:KEY}` like Kafka's config providers (KIP-297, KIP-421, KIP-887).
///
/// Kafka keeps a placeholder that it cannot replace, which may then become a password. Here that is an error.
struct ConfigProviders {
  static let key = "config.providers"

  let file: PropertiesFile
  let sources: PlaceholderSources

  /// The raw value is the usual name of such a provider.
  private enum Kind: String, CaseIterable {
    case env, file, directory

    var className: String {
      let name = self == .env ? "EnvVar" : self == .file ? "File" : "Directory"
      return "org.apache.kafka.common.config.provider.\(name)ConfigProvider"
    }
  }

  private struct Unresolved: Error {
    let reason: String
    init(_ reason: String) { self.reason = reason }
  }

  func resolvedValue(of entry: PropertiesFile.Entry) throws(PropertiesFile.Problem) -> String {
    var result: [UInt8] = []
    var rest = Array(entry.value.utf8)[...]
    while let start = rest.firstRange(of: Array("${".utf8)),
      let end = rest[start.upperBound...].firstIndex(of: UInt8(ascii: "}"))
    {
      let parts = rest[start.upperBound..<end]
        .split(separator: UInt8(ascii: ":"), maxSplits: 2, omittingEmptySubsequences: false)
        .map { String(decoding: $0, as: UTF8.self) }
      do throws(Unresolved) {
        if let value = try replacement(for: parts, in: entry.key) {
          result += rest[..<start.lowerBound] + value.utf8
        } else {
          result += rest[...end]
        }
      } catch { throw PropertiesFile.Problem(entry, "has a placeholder that cannot be replaced: \(error.reason)") }
      rest = rest[(end + 1)...]
    }
    return String(decoding: result + rest, as: UTF8.self)
  }

  /// Nil if the text between the braces is not a placeholder.
  private func replacement(for parts: [String], in setting: String) throws(Unresolved) -> String? {
    let name = parts[0]
    let isDeclared = list(Self.key).contains(name)
    if !isDeclared {
      // Other text is more likely a part of a password. In mapping rules, `${name}` is a group of the pattern.
      let isWord = name.first?.isNumber == false && name.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
      guard isWord, parts.count > 1 || !setting.hasSuffix(".rules") else { return nil }
    }
    guard parts.count > 1 else { throw Unresolved("it names no provider; for a variable, write ${env:NAME}") }
    guard isDeclared else {
      guard let kind = Kind(rawValue: name) else { throw Unresolved("its provider is not in \(Self.key)") }
      throw Unresolved("add \(name) to \(Self.key), and the line \(Self.key).\(name).class=\(kind.className)")
    }
    let (path, key) = parts.count == 3 ? (parts[1], parts[2]) : ("", parts[1])
    let kind = try kind(of: name)
    if kind == .env {
      guard path.isEmpty else { throw Unresolved("write ${\(name):NAME}; there are no defaults") }
      return try variable(key, of: name)
    }
    guard !path.isEmpty else { throw Unresolved("write ${\(name):PATH:KEY}") }
    try check(path, isAllowedFor: name)
    if kind == .directory {
      guard !key.contains("/") else { throw Unresolved("\(key) is not the name of a file in \(path)") }
      // Editors and `echo` end a secret with a line break.
      var text = try text(of: "\(path)/\(key)")
      while text.last?.isNewline == true { text.removeLast() }
      return text
    }
    guard let entry = PropertiesFile(try text(of: path), name: path).entries.last(where: { $0.key == key }) else {
      throw Unresolved("\(path) does not have \(key)")
    }
    guard !entry.hasMalformedEscape else { throw Unresolved(#"\#(entry.place) has a wrong \u; for \, write \\"#) }
    return entry.value
  }

  private func kind(of provider: String) throws(Unresolved) -> Kind {
    let setting = "\(Self.key).\(provider).class"
    let stated = file[setting]?.trimmedAsInJava ?? Kind(rawValue: provider)?.className
    guard let kind = Kind.allCases.first(where: { $0.className == stated }) else {
      throw Unresolved("\(setting) must be one of \(Kind.allCases.map(\.className).joined(separator: ", "))")
    }
    return kind
  }

  private func variable(_ name: String, of provider: String) throws(Unresolved) -> String {
    let setting = "\(Self.key).\(provider).param.allowlist.pattern"
    if let pattern = file[setting]?.trimmedAsInJava {
      guard let allowed = try? Regex(pattern) else { throw Unresolved("\(setting) is not a regular expression") }
      guard name.wholeMatch(of: allowed) != nil else { throw Unresolved("\(setting) does not allow \(name)") }
    }
    guard var value = sources.variable(name) else { throw Unresolved("the environment variable \(name) is not set") }
    // A file of variables that was saved with CR LF leaves this behind.
    if value.last == "\r" { value.removeLast() }
    return value
  }

  private func check(_ path: String, isAllowedFor provider: String) throws(Unresolved) {
    let setting = "\(Self.key).\(provider).param.allowed.paths"
    let allowed = list(setting)
    guard !allowed.isEmpty else { return }
    guard let real = sources.realPath(path) else { throw Unresolved("\(path) cannot be read as UTF-8 text") }
    let folders = allowed.compactMap(sources.realPath).map { $0.split(separator: "/") }
    guard folders.contains(where: { real.split(separator: "/").starts(with: $0) }) else {
      throw Unresolved("\(setting) does not allow \(path)")
    }
  }

  private func text(of path: String) throws(Unresolved) -> String {
    guard let text = sources.text(path) else { throw Unresolved("\(path) cannot be read") }
    return text
  }

  private func list(_ key: String) -> [String] {
    (file[key] ?? "").split(separator: ",").map { String($0).trimmedAsInJava }.filter { !$0.isEmpty }
  }
}
