import ClusterHost
import CommandLineTool
import Consumers
import Gateway
import ProcessResources

/// `streamsocial-platform gateway`: the page and the HTTP API, in the foreground.
enum GatewayCommand {
  static let port = Option.integer(
    "port", in: 0...65535, default: Int(GatewayOptions.defaultPort), help: "The port to listen on; 0: any free port")
  static let address = Option.text(
    "address", "ADDRESS", default: "127.0.0.1", help: "The address to listen on; on any but loopback, every request needs a token")
  static let hosts = Option.repeated("host", "NAME", help: "Another host name that clients use for the gateway")
  static let origins = Option.repeated(
    "origin", "URL", help: "Allow pages of this site to use the API, such as https://app.example")

  static let command: Command = Command(
    "gateway", summary: "Serve the page and the HTTP API",
    discussion: """
      Accepts events by HTTP and writes them to the platform's topics. Answers queries from the consumers' results in
      DIR/platform. It listens at once; /health/ready says when it accepts events. Ctrl-C and SIGTERM stop it cleanly.
      """,
    options: [
      port.spec, ConsumerCommand.bootstrapServers.spec, ConsumerCommand.dataDirectory.spec,
      ConsumerCommand.createTopics.spec, address.spec, hosts.spec, origins.spec, TokenCommand.keyFile.spec,
    ],
    examples: [
      Example("streamsocial-platform gateway", "for the cluster in ./.streamsocial, on http://127.0.0.1:8081"),
      Example(
        "streamsocial-platform gateway --port 80 -b kafka-1:9092,kafka-2:9092 --data-dir /var/lib/streamsocial",
        "for any other Kafka cluster"),
      Example(
        "streamsocial-platform gateway --address 0.0.0.0 --host social.example",
        "for the whole network; clients need tokens"),
    ]
  ) { arguments in
    let servers = try ConsumerCommand.servers(arguments)
    var options = GatewayOptions(
      bootstrapServers: servers, directory: arguments[ConsumerCommand.dataDirectory] + "/platform")
    options.port = UInt16(clamping: arguments[port])
    options.address = arguments[address]
    options.hosts = arguments[hosts]
    options.origins = arguments[origins]
    if !["127.0.0.1", "localhost", "::1"].contains(options.address) || arguments.has(TokenCommand.keyFile) {
      options.tokenKey = try TokenCommand.key(arguments)
    }
    ProcessLimits.raiseOpenFiles()
    let createsTopics = arguments[ConsumerCommand.createTopics]
    let (ends, end) = AsyncStream.makeStream(of: GatewayError?.self)
    let server = try GatewayServer(
      options, topics: { try await PlatformTopics.counts(on: servers, creating: createsTopics) },
      say: { ServiceLog.say("gateway", $0) }, failed: { end.yield($0) })
    Terminal.print("Platform: \(server.url)")
    Signals.onTermination { end.yield(nil) }
    for await error in ends {
      await server.stop()
      if let error { throw error }
      break
    }
    return .success
  }
}
