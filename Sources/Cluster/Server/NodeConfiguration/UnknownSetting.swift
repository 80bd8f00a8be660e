import Primitives
import Settings

/// A line whose name is not one of our settings, and whether it would do harm to ignore it.
///
/// It would if Kafka has the setting and protects data or access with it, or if the name is a slip for such a setting.
struct UnknownSetting {
  let isHarmful: Bool
  let message: String

  /// - Parameter stated: the value of another line.
  init(_ name: String, _ value: String, stated: (String) -> String?) {
    let shown = Self.shown(name)
    let own = Self.withoutListener(name)
    let isOfListener = own != name
    let absent = Self.absent.first {
      Self.letters(own) == Self.letters($0.name) || (isOfListener && own.hasSuffix(".\($0.name)"))
    }
    if let absent {
      let isReplaced = absent.replacement.map { stated($0) != nil } ?? false
      let isData = absent.name == "metadata.log.dir" && value == (stated("log.dirs") ?? stated("log.dir"))
      isHarmful = !value.isEmpty && !isReplaced && !isData && !absent.isHonoured(value.lowercased())
      message = "\(shown) is not supported" + (isHarmful ? ": \(absent.advice)" : "; ignored")
    } else if isOfListener, let setting = Setting(ending: own) {
      isHarmful = !setting.toleratesGuesses
      message = "\(shown) is not supported; " + (isHarmful ? "set \(setting.name) instead" : "ignored")
    } else if let meant = Self.setting(meantBy: own) {
      isHarmful = !meant.toleratesGuesses && stated(meant.name) != value
      message = "\(shown) is not supported\(isHarmful ? "" : "; ignored"). Did you mean \(meant.name)?"
    } else if !name.unicodeScalars.allSatisfy(\.isASCII) {
      isHarmful = true
      message = "\(shown) has characters that no setting's name has; type it again, or begin the line with #"
    } else {
      isHarmful = false
      message = "\(shown) is not supported; ignored"
    }
  }

  /// A line without the form of a setting may be a part of a key or password that has lost its backslash.
  private static func shown(_ name: String) -> String {
    let isKnown = absent.contains { $0.name == name } || setting(meantBy: name) != nil
    guard isKnown || (name.contains(".") && !name.contains("\"")) else { return "this line" }
    return name.unicodeScalars.prefix(200).map { $0.isASCII ? String($0) : $0.codePoint }.joined()
  }

  // MARK: Kafka's settings

  private struct Absent: Sendable {
    let name: String
    let advice: String
    /// Kafka ignores the setting if this one is there.
    var replacement: String?
    /// Whether a value, in lower case, asks for what we do anyway.
    var isHonoured: @Sendable (String) -> Bool = { _ in false }
  }

  private static let absent: [Absent] = [
    plugin("alter.config.policy.class.name"),
    plugin("client.quota.callback.class"),
    plugin("create.topic.policy.class.name"),
    plugin("principal.builder.class", "authenticator.DefaultKafkaPrincipalBuilder"),
    plugin("sasl.client.callback.handler.class"),
    plugin("sasl.login.callback.handler.class"),
    plugin("sasl.login.class"),
    plugin("sasl.oauthbearer.jwt.retriever.class"),
    plugin("sasl.oauthbearer.jwt.validator.class"),
    plugin(
      "sasl.server.callback.handler.class", "plain.internals.PlainServerCallbackHandler",
      "scram.internals.ScramServerCallbackHandler"),
    plugin("security.providers"),
    plugin("ssl.engine.factory.class", "ssl.DefaultSslEngineFactory"),
    former("advertised.host.name", now: "advertised.listeners"),
    former("advertised.port", now: "advertised.listeners"),
    former("host.name", now: "listeners"),
    former("port", now: "listeners"),
    former("zookeeper.connect", now: "controller.quorum.voters"),
    Absent(name: "cordoned.log.dirs", advice: "new partitions would be placed here; remove the line"),
    Absent(name: "java.security.auth.login.config", advice: "JAAS files are not read; set sasl.jaas.config instead"),
    Absent(name: "log.cleaner.enable", advice: alwaysCompacts) { $0 == "true" },
    Absent(name: "log.cleaner.threads", advice: alwaysCompacts) { (Int($0) ?? 0) > 0 },
    Absent(name: "metadata.log.dir", advice: "move __cluster_metadata-0 into log.dirs, and remove the line"),
    Absent(
      name: "remote.log.storage.manager.class.name",
      advice: "what a plug-in has stored cannot be read; remove the line, and set streamsocial.remote.url"),
  ]

  /// A setting that names a Java class. `builtIn` are those of Kafka's own classes whose work we do.
  private static func plugin(_ name: String, _ builtIn: String...) -> Absent {
    let classes = builtIn.map { "org.apache.kafka.common.security.\($0.lowercased())" }
    return Absent(name: name, advice: "Java classes cannot be loaded, so its rules would not apply; remove the line") {
      classes.contains($0)
    }
  }

  /// A setting of Kafka's older versions.
  private static func former(_ name: String, now replacement: String) -> Absent {
    Absent(name: name, advice: "set \(replacement) instead", replacement: replacement)
  }

  private static let alwaysCompacts = "topics with cleanup.policy=compact are always compacted; remove the line"

  // MARK: Slips

  /// The part after `listener.name.NAME.`, in any case. Other names stay as they are.
  private static func withoutListener(_ name: String) -> String {
    let parts = name.split(separator: ".", maxSplits: 3, omittingEmptySubsequences: false)
    guard parts.count == 4, editDistance(letters(parts[0] + parts[1]), letters("listener.name")) <= 2 else {
      return name
    }
    return parts[3].lowercased()
  }

  /// The setting whose name is the same but for case, punctuation, two letters, a prefix or the last word. A topic's
  /// setting stands for the broker's.
  private static func setting(meantBy name: String) -> Setting? {
    var typed = letters(name)[...]
    for prefix in ["kafka", "cfg"] where typed.starts(with: prefix.utf8) { typed = typed.dropFirst(prefix.count) }
    let names =
      BrokerSettings.table.all.map { ($0.name, $0.name) }
      + TopicSettings.table.all.compactMap { topic in topic.inherits.first.map { (topic.name, $0.name) } }
    var nearest: (name: String, distance: Int)?
    for (known, meant) in names {
      let wanted = letters(known)
      let limit = wanted.count < 8 ? 1 : 2
      guard abs(wanted.count - typed.count) <= limit else { continue }
      let found = editDistance(Array(typed), wanted)
      if found <= limit, found < (nearest?.distance ?? .max) { nearest = (meant, found) }
    }
    if let nearest { return BrokerSettings.table[nearest.name] }
    let lower = name.lowercased()
    if lower.hasPrefix("log.retention") { return .logRetentionMs }
    return BrokerSettings.table.all.first {
      lower.contains(".") && $0.name.hasPrefix("\(lower).") && !$0.name.dropFirst(lower.count + 1).contains(".")
    }
  }

  /// The ASCII letters and digits, in lower case.
  private static func letters(_ name: some StringProtocol) -> [UInt8] {
    name.lowercased().utf8.filter { (97...122).contains($0) || (48...57).contains($0) }
  }
}
