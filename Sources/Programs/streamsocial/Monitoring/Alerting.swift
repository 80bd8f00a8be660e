import ClusterHost
import CommandLineTool
import Libc
import Monitor
import Secrets

/// Options for alerts, shared by all commands that keep watching: when alerts fire, and where they are sent.
enum Alerting {
  static let settings = Option.repeated(
    "alert-setting", "RULE.KEY=VALUE", kind: .keyValue,
    help: "When an alert fires or clears: BrokerLeft.after=10min, DiskSpace.limit=20GiB; see docs/reference/alerts.md")
  static let webhook = Option.repeated("webhook", "URL", help: "Send alerts there, as JSON: https:// or http://")
  static let webhookKey = Option.text(
    "webhook-key-file", "FILE", default: "", kind: .path, help: "The key that signs webhook messages (HMAC-SHA256)")
  static let webhookAuthorities = Option.text(
    "webhook-ca-file", "FILE", default: "", kind: .path,
    help: "Trusted certificates (PEM) for https:// webhooks, instead of the system's")

  /// `top` sends no webhooks, so it has only `settings`.
  static let options: [OptionSpec] = [settings.spec, webhook.spec, webhookKey.spec, webhookAuthorities.spec]

  static func applySettings(_ arguments: Arguments, to options: inout MonitorOptions) throws {
    for text in arguments[settings] {
      do throws(AlertSettings.Fault) { try options.alerts.set(text) } catch {
        throw UsageError("--alert-setting: \(error)", path: arguments.path)
      }
    }
  }

  static func apply(_ arguments: Arguments, to options: inout MonitorOptions) throws {
    try applySettings(arguments, to: &options)
    options.webhooks = try arguments[webhook].map { text in
      guard let target = WebhookTarget(text) else {
        throw UsageError("--webhook must have the form https://host[:port]/path or http://…", path: arguments.path)
      }
      return target
    }
    if let key = try secret(webhookKey, arguments) { options.webhookKey = key }
    if !arguments[webhookAuthorities].isEmpty {
      _ = try secret(webhookAuthorities, arguments)
      options.webhookAuthorities = arguments[webhookAuthorities]
    }
    options.webhookTrouble = { Terminal.printError("streamsocial: \($0)") }
  }

  /// Lets alerts and silences survive a restart. The monitor works without the file, too.
  static func keep(in file: String, _ options: inout MonitorOptions) {
    options.savedAlerts = LocalFiles.read(file, lastBytes: 64 << 20)
    options.saveAlerts = { [say = options.webhookTrouble] text in
      do throws(ClusterError) { try LocalFiles.write(text, to: file, durable: false) } catch {
        say("alerts and silences will not survive a restart: \(error)")
      }
    }
  }

  /// Checks the options early, for commands that start watching only later.
  static func check(_ arguments: Arguments) throws {
    var options = MonitorOptions(bootstrapServers: "")
    try apply(arguments, to: &options)
  }

  /// Gives the newest first line of the option's file that `check` accepts. Nil if the option is not given.
  static func secret(
    _ option: Option<String>, _ arguments: Arguments, check: @escaping @Sendable ([UInt8]) throws -> Void = { _ in }
  ) throws -> (@Sendable () -> [UInt8])? {
    let path = arguments[option]
    guard !path.isEmpty else { return nil }
    guard access(path, F_OK) == 0 else {
      let create = "(umask 077; head -c 24 /dev/urandom | base64 > \(Shell.word(path)))"
      let hint = option.spec.name == webhookAuthorities.spec.name ? "" : ". To create one with a random secret: \(create)"
      throw UsageError("--\(option.spec.name): there is no file \(path)\(hint)", path: arguments.path)
    }
    let secret = try SecretFile.follow(option, arguments, service: "dashboard") { bytes in
      let line = try SecretFile.firstLine(of: bytes)
      guard !line.isEmpty else { throw SecretError("\(path) is empty") }
      try check(line)
      return line
    }
    return { secret.value }
  }
}
