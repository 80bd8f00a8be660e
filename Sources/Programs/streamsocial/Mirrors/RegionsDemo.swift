import ClusterConnection
import ClusterHost
import CommandLineTool
import KafkaClient
import Lab
import Settings
import Synchronization
import Takeover
import Wire

/// `streamsocial demo --regions 2`: loses a whole region under load, and promotes the other.
enum RegionsDemo {
  static let regions = Option.integer(
    "regions", in: 1...2, default: 1,
    help: "2: lose a whole cluster instead, and promote its mirror, whose ports are 100 higher")

  static func run(_ options: DemoOptions, _ arguments: Arguments) async throws -> ExitCode {
    let others = [
      Demo.kill.spec, Demo.fault.spec, Demo.groups.spec, Demo.hotBroker.spec, Demo.keep.spec, Demo.transactions.spec,
      Demo.grow.spec, Demo.partitions.spec, SharedOptions.engine.spec, SharedOptions.secure.spec,
    ]
    if let name = others.map(\.name).first(where: arguments.has(named:)) {
      throw UsageError("--\(name) does not work with --regions 2", path: arguments.path)
    }
    var options = options
    options.cluster.engine = .embedded
    // A promoted region cannot follow again without an operator, so each run has new clusters.
    let taken = LocalFiles.names(in: options.cluster.dataDirectory) ?? []
    let number = (1...).first { !taken.contains("regions-\($0)") } ?? 0
    options.cluster.dataDirectory += "/regions-\(number)"
    let line = Mutex(ProgressLine())
    defer { line.withLock { $0.clear() } }
    let result = try await RegionsRun(options, promote: promote) { text in line.withLock { $0.show(text) } }.run()
    line.withLock { $0.clear() }
    Demo.show(
      json: result.json, summary: result.summary, markdown: "# Two regions\n\n```\n\(result.summary)\n```\n", options,
      arguments)
    return result.exitCode
  }

  @Sendable private static func promote(_ mirror: String, at servers: String) throws -> MirrorStatus? {
    let link = BrokerLink(servers: servers, security: .ofThisProcess, timeout: .seconds(60))
    let west = ClusterPair.Member(link: link, command: ClusterPlace.servers(servers).command)
    let pair = ClusterPair(here: west, source: west, timeoutMilliseconds: 60_000)
    return try pair.run(Promotion(MirrorDefinition(name: mirror))).outcome?.status
  }
}
