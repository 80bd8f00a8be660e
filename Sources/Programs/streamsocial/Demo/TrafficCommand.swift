import ClusterHost
import CommandLineTool
import KafkaClient
import Lab
import Monitor
import Social
import Synchronization
import WebClient

/// `streamsocial traffic`: simulated users of the platform.
enum TrafficCommand {
  static let gateway = Option.text(
    "gateway", "URL", default: "http://127.0.0.1:8081",
    help: "The platform's address (default: the platform in --data-dir, or http://127.0.0.1:8081)", showsDefault: false)
  static let tokenFile = Option.text(
    "token-file", "FILE", kind: .path,
    help: "A server's token for --gateway (default: a new one for the platform in --data-dir)")
  static let rate = Option.integer("rate", in: 1...10_000, default: 200, help: "Events per second")
  static let duration = Option.integer(
    "duration", in: 0...86_400, default: 0, help: "Seconds to run; 0: until interrupted")

  static let command: Command = Command(
    "traffic", summary: "Simulate users who post, like, comment, share and follow",
    discussion: """
      Sends events through the gateway, like the page: a failed event is sent again with the same id. The 50,000
      simulated users get names when they first act, and write in six languages. Their posts are public and stay, so
      it refuses a platform on which anybody else has written, and one that does not run in --data-dir, unless you add
      --force.
      """,
    options: [
      gateway.spec, tokenFile.spec, SharedOptions.dataDirectory.spec, rate.spec, duration.spec, Demo.seed.spec,
      Demo.userIDs.spec, Demo.force.spec,
    ],
    examples: [
      Example("streamsocial traffic", "200 events a second until Ctrl-C"),
      Example("streamsocial traffic --rate 2000 --duration 60", "a busy minute"),
    ]
  ) { arguments in
    let url = try await url(arguments)
    let running = await PlatformStatus.ofDirectory(arguments[SharedOptions.dataDirectory])
    let local = running?.url == url ? running : nil
    if !arguments[Demo.force] {
      guard let servers = local?.bootstrapServers else {
        throw SimulatedUsers.refusal(because: "the platform at \(url) does not run in --data-dir, and may have real users")
      }
      try await SimulatedUsers.requireNoRealUsers(on: servers)
    }
    let token = try await token(for: local, arguments)
    let seconds = arguments[duration]
    let userIDs = SimulatedUsers(rawValue: arguments[Demo.userIDs]) ?? .reserved
    let now = WallClock.milliseconds
    let traffic = Traffic(
      seed: UInt64(arguments[Demo.seed]), run: UInt64(clamping: now), startMilliseconds: now, rate: arguments[rate]
    ).acting(as: userIDs)
    // The number of an event has 32 bits.
    let count = seconds == 0 ? Int(UInt32.max) : seconds * arguments[rate]
    let crowd = Crowd(traffic, count: count) { post($0, to: url, token: token, isLocal: local != nil) }
    let stopped = Signals.terminationFlag()
    let line = Mutex(ProgressLine())
    let total = await WorkerThread.run {
      var told: String?
      return crowd.run(until: { stopped.isRaised }) { count in
        if let trouble = count.trouble, trouble != told {
          line.withLock { $0.clear() }
          Terminal.printError("streamsocial: \(trouble)")
        }
        told = count.trouble
        line.withLock { $0.show("\(Text.grouped(count.kept)) events stored") }
      }
    }
    line.withLock { $0.clear() }
    Terminal.print("\(Text.grouped(total.kept)) events stored, \(Text.grouped(total.refused)) rejected by \(url)")
    return total.kept > 0 && total.refused == 0 ? .success : .failure
  }

  /// `local` is the gateway's platform, if it runs in `--data-dir`.
  private static func token(for local: PlatformStatus?, _ arguments: Arguments) async throws -> String? {
    if arguments.has(tokenFile) {
      guard let token = LocalFiles.read(arguments[tokenFile])?.split(whereSeparator: \.isWhitespace).first else {
        throw UsageError("--token-file: \(arguments[tokenFile]) is empty or unreadable", path: arguments.path)
      }
      return String(token)
    }
    guard let local else { return nil }
    let tokens = GatewayTokens(dataDirectory: arguments[SharedOptions.dataDirectory], keyFile: local.tokenKeyFile)
    return try await tokens.serverToken()
  }

  private static func post(_ body: [UInt8], to url: String, token: String?, isLocal: Bool) -> Crowd.Reply {
    var request = WebRequest(url: "\(url)/v1/events", patience: .seconds(15))
    request.headers = ["Content-Type: application/json"]
    if let token { request.headers.append("Authorization: Bearer \(token)") }
    request.usesProxies = !isLocal
    request.body = body
    request.answerBytesMax = 1 << 20
    do throws(WebRequest.Failure) {
      let answer = try request.send()
      return .answer(status: answer.status, body: answer.body)
    } catch {
      return .nothing("\(url): \(error.reason)")
    }
  }

  private static func url(_ arguments: Arguments) async throws -> String {
    if arguments.has(gateway) { return arguments[gateway] }
    let path = arguments[SharedOptions.dataDirectory]
    if let url = await PlatformStatus.ofDirectory(path)?.url { return url }
    // The default port may belong to another platform than the one that the user means.
    let isNamed = arguments.has(SharedOptions.dataDirectory) || Shell.environment(ClusterPlace.variable) == path
    guard !isNamed, try ClusterDirectory(path).description() == nil else {
      throw ClusterError(
        .notPossible,
        "no platform is running in \(path); name one with --gateway, or start it with: \(ClusterPlace.directory(path).command("up"))"
      )
    }
    return arguments[gateway]
  }
}
