import ClusterConnection
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Mirroring
import Primitives
import Settings
import Takeover
import Wire

/// What the sub-commands of `mirror` have in common: one mirror in the cluster that the options name.
struct MirrorSession {
  let arguments: Arguments
  let name: String
  let cluster: RemoteCluster
  let place: ClusterPlace

  static let options = SharedOptions.connection + [SharedOptions.output.spec]
  static let mirror = Positional("NAME", help: "The mirror's name, usually that of its source")
  static let sourceConfig = Option.text(
    "source-config", "FILE", kind: .path, help: "Client properties for the source: TLS and SASL")

  init(_ arguments: Arguments) throws {
    self.arguments = arguments
    cluster = RemoteCluster(servers: try SharedOptions.servers(arguments), timeout: SharedOptions.patience(arguments))
    name = arguments.positionals.first ?? ""
    place = SharedOptions.place(arguments)
    try check(name: name)
  }

  func check(name: String) throws {
    guard MirrorDefinition.isName(name) || arguments.positionals.isEmpty else {
      throw UsageError("a mirror's name has up to 64 letters, digits, - and _; got “\(name)”", path: arguments.path)
    }
  }

  func show(_ json: JSON, or lines: [String]) {
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : lines.joined(separator: "\n"))
  }

  var unknown: ClusterError {
    ClusterError(.notPossible, "there is no mirror “\(name)”. To list all mirrors: \(place.command("mirror status"))")
  }

  func definition() async throws -> MirrorDefinition {
    _ = try await cluster.mirrorStatuses()
    guard let found = try await cluster.mirrorDefinitions().first(where: { $0.name == name }) else { throw unknown }
    return found
  }

  /// The mirrors whose source needs TLS or SASL. Brokers tell only that such a setting exists. Empty if this login
  /// may not read the settings.
  func mirrorsWithLogin() async -> Set<String> {
    let settings = try? await cluster.ask { try $0.catalog.settings(of: .cluster) }
    let fields = (settings ?? [:]).keys.compactMap { MirrorDefinition.field($0) }
    return Set(fields.filter { $0.field == .login }.map(\.mirror))
  }

  /// Whether this command reaches its cluster with TLS or SASL.
  static var isSecure: Bool { ClientSecurity.ofThisProcess.isSecure }

  func sourceSecurity() throws -> ClientSecurity {
    arguments.has(Self.sourceConfig) ? try ClientSecurity(file: arguments[Self.sourceConfig]) : ClientSecurity()
  }

  typealias Source = (cluster: RemoteCluster, member: ClusterPair.Member)

  /// Connects to the source with `--source-config`, never with the login for this cluster.
  func source(at servers: String) async throws -> Source {
    let security = try sourceSecurity()
    let source = RemoteCluster(servers: servers, timeout: SharedOptions.patience(arguments), security: security)
    let login = typed(Self.sourceConfig, as: "command-config")
    do {
      let link = try await source.connect()
      return (source, ClusterPair.Member(link: link) { ClusterPlace.servers(servers).command($0) + login })
    } catch {
      let hint = arguments.has(Self.sourceConfig) ? "" : ". If it requires TLS or SASL, add --source-config FILE"
      throw ClusterError(.environment, "the source does not answer: \(error)\(hint)")
    }
  }

  /// Nil for a procedure that asks no source.
  func pair(with source: Source?) async throws -> ClusterPair {
    let login = source == nil ? "" : typed(Self.sourceConfig, as: "source-config")
    let here = ClusterPair.Member(link: try await cluster.connect()) { [place] words in
      place.command(words + (words.hasPrefix("mirror create") || words.hasPrefix("mirror switch") ? login : ""))
    }
    let timeout = Int64(SharedOptions.patience(arguments).wholeMilliseconds)
    return ClusterPair(here: here, source: source?.member ?? here, timeoutMilliseconds: timeout)
  }

  /// An option's value under another name, for the next command. Empty if it was not given.
  func typed(_ option: Option<String>, as name: String) -> String {
    arguments.has(option) ? " --\(name) \(Shell.word(arguments[option]))" : ""
  }

  /// Calls `obstacle` until it returns nil, for at most `--timeout`. Its texts show the progress.
  func wait(_ obstacle: (MirrorStatus) async throws -> String?) async throws -> MirrorStatus {
    var line = ProgressLine()
    defer { line.clear() }
    let began = ContinuousClock.now
    while true {
      var text = "the brokers do not know the mirror yet"
      if let status = try await cluster.mirrorStatuses().first(where: { $0.name == name }) {
        guard let found = try await obstacle(status) else { return status }
        text = found
      }
      guard .now < began + SharedOptions.patience(arguments) else {
        throw ClusterError(.timeout, "gave up after \(Text.number(arguments[SharedOptions.timeout])) s: \(text)")
      }
      line.show("Waiting: \(text)")
      try await Task.sleep(for: began + .seconds(3) > .now ? .milliseconds(10) : .milliseconds(100))
    }
  }

  static func count(_ number: Int, _ noun: String) -> String {
    "\(Text.grouped(number)) \(noun)\(number == 1 ? "" : "s")"
  }
  static func time(_ milliseconds: Int64) -> String {
    String(decoding: Timestamp.text(milliseconds: milliseconds), as: UTF8.self)
  }

  /// No line without names.
  static func naming(_ sentence: String, _ names: [String]) -> [String] {
    names.isEmpty ? [] : ["\(sentence): \(names.listed)."]
  }

  /// A line for each of the first twenty items.
  static func bullets(_ items: [String]) -> [String] {
    Text.abridged(items, limit: 20, hint: "; --output json has all").map { "- \($0)" }
  }

  static func notes(_ sentences: [String]) -> [String] { sentences.map { "Note: \($0)." } }
}

extension ClientSecurity {
  /// Whether it uses TLS or SASL.
  var isSecure: Bool { isEncrypted || credentials != nil || usesTokens }
}

extension MirrorStatus {
  var json: JSON { json(problems: problems + problemsAtPromotion, absentTopics: nil) }

  func json(problems: [String], absentTopics: [String]?) -> JSON {
    let doubtful = Dictionary(grouping: doubtfulTransactions, by: \.place).mapValues { $0.map(\.producer) }
    return [
      "name": name.json, "source": servers.json, "state": word.rawValue.json,
      "lagSeconds": lag.map { Double($0) / 1000 }.json, "completeUntil": completeUntil.json,
      "missingRecords": missingRecords.json, "topics": topicCount.json, "groups": knownGroupCount.json,
      "rights": rightCount.json, "troubles": problems.json, "waits": waits.json, "notes": notes.json,
      "groupsCopiedAt": groupsCopiedAt.json, "rightsCopiedAt": rightsCopiedAt.json, "localGroups": localGroups.json,
      "absentTopics": absentTopics.json,
      "partitions": .array(
        partitions.map { row in
          [
            "topic": row.topic.json, "partition": row.index.json, "end": row.highWatermark.json,
            "sourceEnd": row.sourceEnd < 0 ? .null : row.sourceEnd.json, "trouble": (row.problem?.rawValue).json,
            "abortedProducers": row.abortedTransactions.json,
            "doubtfulProducers": doubtful[row.place, default: []].json,
          ]
        }),
    ]
  }

  func completeness(despite problems: [String]) -> String {
    guard let time = completeUntil.map(MirrorSession.time) else { return "It is not known to have been complete." }
    return problems.isEmpty ? "Complete until \(time)." : "Apart from the problems below, complete until \(time)."
  }

  var contents: String {
    let count = MirrorSession.count
    let groups = knownGroupCount.map { count($0, "group") } ?? "an unknown number of groups"
    return "\(count(topicCount, "topic")), \(groups) and \(count(rightCount, "ACL"))"
  }
}
