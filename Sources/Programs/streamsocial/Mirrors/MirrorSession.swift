import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Settings
import Wire

/// What the sub-commands of `mirror` have in common: one mirror in the cluster that the options name.
struct MirrorSession {
  let arguments: Arguments
  let name: String
  let admin: MirrorAdmin
  let place: ClusterPlace

  static let options = SharedOptions.connection + [SharedOptions.output.spec]
  static let mirror = Positional("NAME", help: "The mirror's name, usually that of its source")
  static let sourceConfig = Option.text(
    "source-config", "FILE", kind: .path, help: "Client properties for the source: encryption and login")

  init(_ arguments: Arguments) throws {
    let admin = MirrorAdmin(servers: try SharedOptions.servers(arguments), patience: SharedOptions.patience(arguments))
    try self.init(arguments, name: arguments.positionals.first ?? "", admin, SharedOptions.place(arguments))
  }

  init(_ arguments: Arguments, name: String, _ admin: MirrorAdmin, _ place: ClusterPlace) throws {
    guard MirrorDefinition.isName(name) || arguments.positionals.isEmpty else {
      throw UsageError("a mirror's name has up to 64 letters, digits, - and _; got “\(name)”", path: arguments.path)
    }
    (self.arguments, self.name, self.admin, self.place) = (arguments, name, admin, place)
  }

  func show(_ json: JSON, or lines: [String]) {
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : lines.joined(separator: "\n"))
  }

  var unknown: ClusterError {
    ClusterError(.notPossible, "there is no mirror “\(name)”. To list all mirrors: \(place.command("mirror status"))")
  }

  func definition() async throws -> MirrorDefinition {
    _ = try await admin.statuses()
    guard let found = try await admin.definitions().first(where: { $0.name == name }) else { throw unknown }
    return found
  }

  /// Connects to the source with `--source-config`, never with the login for this cluster.
  func source(at servers: String) async throws -> (admin: MirrorAdmin, state: ClusterState) {
    let security =
      arguments.has(Self.sourceConfig) ? try ClientSecurity(file: arguments[Self.sourceConfig]) : ClientSecurity()
    let source = MirrorAdmin(servers: servers, patience: SharedOptions.patience(arguments), security: security)
    do { return (source, try await source.state()) } catch {
      let hint = arguments.has(Self.sourceConfig) ? "" : ". If it requires TLS or a login, add --source-config FILE"
      throw ClusterError(.environment, "the source does not answer: \(error)\(hint)")
    }
  }

  /// Calls `obstacle` until it returns nil, for at most `--timeout`. Its texts show the progress.
  func wait(_ obstacle: (MirrorStatus) async throws -> String?) async throws -> MirrorStatus {
    var line = ProgressLine()
    defer { line.clear() }
    let began = ContinuousClock.now
    while true {
      var text = "the brokers do not know the mirror yet"
      if let status = try await admin.statuses().first(where: { $0.name == name }) {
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

  static func list(_ names: [String]) -> String {
    names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
  }
}

extension MirrorStatus {
  var json: JSON {
    [
      "name": name.json, "source": servers.json, "state": word.rawValue.json,
      "lagSeconds": lag.map { Double($0) / 1000 }.json, "completeUntil": completeUntil.json,
      "missingRecords": missingRecords.json, "topics": topicCount.json, "groups": groupCount.json,
      "rights": rightCount.json, "troubles": troubles.json,
      "partitions": .array(
        partitions.map { row in
          [
            "topic": row.topic.json, "partition": row.index.json, "end": row.highWatermark.json,
            "sourceEnd": row.sourceEnd < 0 ? .null : row.sourceEnd.json, "trouble": (row.trouble?.rawValue).json,
            "abortedProducers": row.abortedTransactions.json,
          ]
        }),
    ]
  }

  var completeness: String {
    completeUntil.map { "Complete until \(MirrorSession.time($0))." } ?? "It has never had everything."
  }

  var contents: String {
    let count = MirrorSession.count
    return "\(count(topicCount, "topic")), \(count(groupCount, "group")) and \(count(rightCount, "right"))"
  }
}
