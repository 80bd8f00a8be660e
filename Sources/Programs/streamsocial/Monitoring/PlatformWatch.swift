import ClusterHost
import CommandLineTool
import KafkaClient
import Monitor
import Results
import Sinks

/// Tells the monitor where the social platform is: in a directory on this machine, or behind the URLs of `--gateway`.
enum PlatformWatch {
  static let gateways = Option.repeated(
    "gateway", "URL", help: "Also watch the social platform behind this gateway, such as http://social.example:8081")

  /// The brokers to watch. A directory without a cluster may have a platform, which knows its brokers.
  static func servers(_ arguments: Arguments) async throws -> String {
    guard let servers = try await serversOfLonePlatform(arguments) else { return try SharedOptions.servers(arguments) }
    return servers
  }

  /// Nil unless the arguments name a directory in which only a platform runs.
  static func serversOfLonePlatform(_ arguments: Arguments) async throws -> String? {
    guard case .directory(let path) = SharedOptions.place(arguments), try ClusterDirectory(path).description() == nil
    else { return nil }
    return await PlatformStatus.ofDirectory(path)?.bootstrapServers
  }

  /// For `status`, `top` and `dashboard`.
  static func apply(_ arguments: Arguments, to options: inout MonitorOptions) throws {
    for text in arguments[gateways] {
      let url = try url(text, arguments)
      if !options.gateways.contains(url) { options.gateways.append(url) }
    }
    watch(arguments[SharedOptions.dataDirectory], servers: namedServers(arguments), in: &options)
  }

  /// Watches the platform in a directory, whenever one runs there. With `servers`, it must use one of these brokers.
  static func watch(_ directory: String, servers: String? = nil, in options: inout MonitorOptions) {
    let supervisor = SupervisorDirectory.ofPlatform(in: directory)
    let reader = SocialReader(directory: supervisor.path)
    options.commands.platformDirectory = supervisor.path
    options.commands.platformLocation = Operate.commands(directory).location
    options.platform = {
      guard let platform = await PlatformStatus.ofDirectory(directory) else {
        return servers == nil && supervisor.hasCrashed ? .crashed : nil
      }
      guard uses(platform, servers) else { return nil }
      let consumers = await WorkerThread.run { Self.consumers(of: platform, reader, in: supervisor.path) }
      return .running(gateway: gateway(of: platform), consumers: consumers)
    }
  }

  /// The processes of the platform that `apply` watches. Nil if none runs on this machine.
  static func status(_ arguments: Arguments) async -> PlatformStatus? {
    let platform = await PlatformStatus.ofDirectory(arguments[SharedOptions.dataDirectory])
    return platform.flatMap { uses($0, namedServers(arguments)) ? $0 : nil }
  }

  /// The brokers that the user named without a directory. The platform in the usual directory may use other ones.
  private static func namedServers(_ arguments: Arguments) -> String? {
    guard case .servers(let servers) = SharedOptions.place(arguments), !arguments.has(SharedOptions.dataDirectory)
    else { return nil }
    return servers
  }

  private static func uses(_ platform: PlatformStatus, _ servers: String?) -> Bool {
    guard let servers, let own = platform.bootstrapServers else { return true }
    func addresses(_ list: String) -> Set<ServerAddress> {
      Set(ServerAddress.list(list.replacing("localhost:", with: "127.0.0.1:")) ?? [])
    }
    return !addresses(servers).isDisjoint(with: addresses(own))
  }

  private static func gateway(of platform: PlatformStatus) -> PlatformObservation.GatewayProcess? {
    guard !platform.isStopping, let url = platform.url,
      let process = platform.processes.first(where: { $0.name == LocalPlatform.gateway })
    else { return nil }
    return .init(url: url, state: process.state)
  }

  /// Blocks the calling thread.
  private static func consumers(of platform: PlatformStatus, _ reader: SocialReader, in results: String)
    -> [ConsumerView]
  {
    platform.processes.compactMap { process in
      guard let sink = Sink(rawValue: process.name) else { return nil }
      let errors = SinkErrors(of: sink, in: results)
      let progress = try? reader.progress(of: sink)
      return ConsumerView(
        name: process.name, state: process.state, setAside: progress.flatMap { $0.isEmpty ? nil : $0.values.reduce(0) { $0 + $1.asides } },
        errors: errors.count + process.unaskedEnds, trouble: errors.present)
    }
  }

  /// Without the slash at its end. It may not have a password, because pages and alerts show it.
  private static func url(_ text: String, _ arguments: Arguments) throws -> String {
    guard let scheme = ["http://", "https://"].first(where: text.hasPrefix),
      let first = text.dropFirst(scheme.count).first,
      !":/".contains(first), text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && !"@?#".utf8.contains($0) })
    else {
      throw UsageError(
        "--gateway must have the form http://HOST:PORT or https://HOST, without a password or a query",
        path: arguments.path)
    }
    return text.hasSuffix("/") ? String(text.dropLast()) : text
  }
}
