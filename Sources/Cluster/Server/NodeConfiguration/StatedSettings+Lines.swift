import Primitives
import Security
import Settings

/// Judges each line by itself.
///
/// If a line cannot be honoured, the node could guess: take the nearest valid value, or ignore the line. It does so,
/// with a warning, only where a guess cannot delete data, open access or send clients elsewhere.
extension StatedSettings {
  mutating func review(_ entry: PropertiesFile.Entry, isFolder: (String) -> Bool) {
    let name = entry.key
    if let hidden = Self.setting(hiddenIn: entry.value), !name.hasSuffix(".location"), !isFolder(entry.value) {
      return refuse(line: name, "\(hidden) has become a part of this line's value; give it a line of its own")
    }
    if Self.isBuiltInClass(name, entry.value) { return }
    guard let setting = ListenerSettings.setting(name), name.unicodeScalars.allSatisfy(\.isASCII) else {
      let unknown = UnknownSetting(name, entry.value) { wanted in entries.first { $0.key == wanted }?.value }
      return unknown.isHarmful ? refuse(line: name, unknown.message) : warn(line: name, unknown.message)
    }
    if let slip = Self.slip(in: entry.value, of: setting, isFolder: isFolder) {
      return refuse(line: name, "\(name) \(slip)")
    }
    var value = entry.value
    if let problem = setting.problem(with: value) {
      // Without the mechanisms and protocols that we do not have, fewer clients get in.
      let isNarrower = [Setting.saslEnabledMechanisms.name, Setting.sslEnabledProtocols.name].contains(setting.name)
      guard let nearest = setting.usable(value)?.description,
        setting.toleratesGuesses || isNarrower || nearest.lowercased() == value.lowercased()
      else { return refuse(line: name, problem) }
      value = nearest
      warn(line: name, "\(problem); \(nearest) is used instead")
    }
    values[name] = value
    if let reason = setting.withoutEffect { warn(line: name, "\(name) has no effect here: \(reason)") }
  }

  /// A setting in another's value. A stray backslash at the end of a line, or a lost line break, puts it there.
  private static func setting(hiddenIn value: String) -> String? {
    for text in value.split(separator: "=", omittingEmptySubsequences: false).dropLast() {
      // A login module's `user_listeners="…"` is a user.
      guard let word = text.split(whereSeparator: \.isWhitespace).last, !word.hasPrefix("user_") else { continue }
      if isOptionForProvider(word, in: value) { continue }
      if let setting = Setting(ending: word), !setting.toleratesGuesses { return setting.name }
    }
    return nil
  }

  /// The TLS of an identity provider has its settings inside the login module, before its semicolon (KIP-768).
  private static func isOptionForProvider(_ word: Substring, in value: String) -> Bool {
    word.hasPrefix("ssl.") && value.prefix { !$0.isWhitespace }.hasSuffix("OAuthBearerLoginModule")
      && value.hasSuffix(";") && LoginModule(value)?.options[String(word)] != nil
  }

  /// Syntax of shells and other formats, which in a properties file becomes a part of the value.
  private static func slip(in value: String, of setting: Setting, isFolder: (String) -> Bool) -> String? {
    // Any text can be a password or an id. A wrong path of a file is noticed when the file is read.
    guard setting.rule.kind != .password, setting.name != Setting.clusterID.name, !setting.name.hasSuffix(".location")
    else {
      return nil
    }
    let isPath = [Setting.logDirs.name, Setting.logDir.name].contains(setting.name)
    if isPath, isFolder(value) { return nil }
    if value.hasPrefix("#") || value.contains(" #") || value.contains("\t#") || (isPath && value.contains(" //")) {
      return "has a comment after its value; move the comment to a line of its own"
    }
    if let first = value.first, "\"'`“”„‘’".contains(first) { return "has quotes around its value; remove them" }
    if let scalar = value.unicodeScalars.first(where: { $0.isInvisible && !"\t\n\r".unicodeScalars.contains($0) }) {
      return "has the invisible character \(scalar.codePoint) in its value; remove it"
    }
    if isPath, value.hasPrefix("~") || value.hasPrefix("$") {
      return "is not expanded by a shell; write the whole path"
    }
    return nil
  }
}

extension Setting {
  /// The broker's setting with the longest name that is the end of the text.
  init?(ending text: some StringProtocol) {
    let fitting = BrokerSettings.table.all.filter { text.hasSuffix($0.name) }
    guard let longest = fitting.max(by: { $0.name.count < $1.name.count }) else { return nil }
    self = longest
  }

  /// Whether another value than the stated one can only change speed, memory or what is logged.
  /// A new setting tolerates no guess until it is named here.
  var toleratesGuesses: Bool { Self.tolerant.contains { name.hasPrefix($0) } }

  /// Names, or their beginnings.
  private static let tolerant = [
    "auto.leader.rebalance.", "broker.heartbeat.", "broker.session.", "compression.", "connections.max.idle.ms",
    "controlled.shutdown.", "controller.quorum.election.", "controller.quorum.fetch.", "controller.quorum.request.",
    "controller.quota.", "fetch.", "follower.replication.", "group.", "leader.", "log.cleaner.dedupe.",
    "log.cleaner.io.", "log.flush.", "log.index.interval.", "log.level", "log.preallocate",
    "log.segment.bytes", "log.segment.delete.delay.ms", "max.incremental.", "message.max.bytes", "metadata.", "num.",
    "offset.metadata.",
    "queued.", "quota.", "replica.fetch.", "replica.high.", "replica.lag.", "sasl.server.max.receive.size", "socket.",
    "streamsocial.groups.", "streamsocial.max.", "streamsocial.queued.",
  ]
}
