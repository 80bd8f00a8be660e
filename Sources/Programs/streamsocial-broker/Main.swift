import BrokerProcess

/// One node in the foreground: `streamsocial-broker --config server.properties`.
@main
struct StreamSocialBroker {
  static func main() {
    BrokerProcess.main(CommandLine.arguments)
  }
}
