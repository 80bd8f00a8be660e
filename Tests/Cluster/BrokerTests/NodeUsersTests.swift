import Testing

@testable import Broker
@testable import NodeConfiguration

@Suite struct NodeUsersTests {
  private let superUsers = ["admin", "node-1", "node-2", "kafka", "CN=one"]

  /// The names that no token may have.
  private func reserved(nodesUse security: String, _ line: String = "") throws -> [String] {
    let file = try BrokerConfiguration(
      parsing: """
        node.id=1
        controller.quorum.voters=1@127.0.0.1:9102
        listeners=CLIENTS://127.0.0.1:9092,NODES://127.0.0.1:9093,CONTROLLER://127.0.0.1:9102
        listener.security.protocol.map=CLIENTS:SASL_SSL,NODES:\(security),CONTROLLER:\(security)
        inter.broker.listener.name=NODES
        log.dirs=/d
        authorizer.class.name=\(BrokerConfiguration.standardAuthorizer)
        super.users=\(superUsers.map { "User:" + $0 }.joined(separator: ";"))
        listener.name.clients.scram-sha-512.sasl.jaas.config=ScramLoginModule required user_admin="a";
        \(line)
        """, file: "f")
    let nodes = NodeUsers(file, besides: file.clientListeners[0])
    #expect(nodes.contains("ANONYMOUS"))
    return (superUsers + ["orders", "b3JkZXI="]).filter { nodes.contains($0) }
  }

  @Test func nodesWithPasswordsAreKnownByTheirLogins() throws {
    let users = ["node-1", "kafka", "admin", "orders"].map { "user_\($0)=\"p\"" }.joined(separator: " ")
    let line = "sasl.jaas.config=ScramLoginModule required username=\"node-1\" password=\"p\" \(users);"
    #expect(try reserved(nodesUse: "SASL_SSL", line) == ["node-1", "node-2", "kafka"])
  }

  @Test func nodesWithCertificatesMayHaveAnyNameThatTheRulesGive() throws {
    #expect(try reserved(nodesUse: "SSL") == ["CN=one"])
    let rules = "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/"
    #expect(try reserved(nodesUse: "SSL", rules) == ["node-1", "node-2", "kafka", "CN=one"])
  }

  @Test func aTemplateLeavesAllOtherNamesFree() throws {
    #expect(try reserved(nodesUse: "SSL", "streamsocial.node.principal=User:node-{id}") == ["node-1", "node-2"])
  }
}
