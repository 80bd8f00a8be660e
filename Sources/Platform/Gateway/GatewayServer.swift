import EventLoop
import HTTPServer
import KafkaClient
import Primitives
import Results
import Sinks
import Social

/// Serves the platform's page and API on its own thread.
///
/// It listens at once, and searches for the topics in the meantime. So users can read even while the cluster is down.
public final class GatewayServer: Sendable {
  public let url: String
  private let loop: EventLoop
  private let service: GatewayService
  private let link: Task<Void, Never>

  /// Starts the server. Throws `HTTPServerError` if the port is taken.
  ///
  /// - Parameters:
  ///   - topics: finds the platform's topics. It is retried every second until it succeeds.
  ///   - say: gets messages for the operator.
  ///   - failed: called when the process must end, because only a new process or an operator can solve the problem.
  public init(
    _ options: GatewayOptions, topics: @escaping @Sendable () async throws -> PartitionCounts,
    say: @escaping @Sendable (String) -> Void, failed: @escaping @Sendable (GatewayError) -> Void
  ) throws(HTTPServerError) {
    let reader = SocialReader(options.results)
    let loop: EventLoop
    let answers: Answers
    do throws(IOError) {
      loop = try EventLoop()
      answers = try Answers(loop, reader, say: say)
    } catch { throw .cannotStart(error.description) }
    let server = try HTTPServer(
      loop: loop, address: options.address, port: options.port, limits: Self.limits, access: Self.access(options))
    let service = GatewayService(options, loop, server, answers, reader, say: say, failed: failed)
    let link = ClusterLink(
      bootstrapServers: options.bootstrapServers, reader: reader, readsLog: options.servesStreams, topics: topics, say: say, failed: failed)
    self.loop = loop
    self.service = service
    url = server.url
    self.link = Task.detached {
      await link.run { state in loop.submit { service.take(state) } }
    }
    WorkerThread.start { loop.run() }
  }

  private static var limits: HTTPLimits {
    var limits = HTTPLimits()
    // A quarter of the file descriptors stays for requests, brokers and results.
    limits.streams = min(15_000, Descriptors.limit / 4 * 3)
    limits.connections = max(2000, limits.streams + 500)
    // This is more than a request may have, so that a slightly larger request gets an error message. For even larger
    // ones, the connection is closed.
    limits.bodyBytes = 4 << 20
    limits.acceptsGzip = true
    return limits
  }

  private static func access(_ options: GatewayOptions) -> AccessPolicy {
    let (key, login, roles) = (options.tokenKey, options.login, options.moderatorClaims)
    return AccessPolicy(
      .tokens { token in
        let now = WallClock.milliseconds
        if let own = key.flatMap({ AccessToken.caller(of: token, key: $0(), now: now / 1000) }) { return own.owner }
        guard let user = login?.user(of: token, now: Double(now) / 1000) else { return nil }
        return (RoleClaim.isAny(of: roles, in: token) ? Caller.moderator(user) : .user(user)).owner
      },
      tokenRule: options.effectiveTokenRule,
      hosts: options.hosts, publicPaths: ["/health/live", "/health/ready", "/health/readable"], ownPagesOnly: ["v1"],
      origins: options.origins, visitors: options.admitsVisitors ? .ofPlatform : nil)
  }

  /// How long open requests may take when the gateway stops.
  private static let patience = Duration.seconds(5)

  /// Finishes open requests, and closes all connections.
  public func stop() async {
    link.cancel()
    let (loop, service) = (loop, service)
    await withCheckedContinuation { done in
      loop.submit { service.finish { done.resume() } }
      Task.detached {
        try? await Task.sleep(for: Self.patience)
        loop.submit { service.close() }
      }
    }
    await service.notifier?.stop()
  }
}
