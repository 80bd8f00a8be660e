import Machine
import NodeConfiguration
import Primitives
import Security
import Testing
import Wire

@testable import Broker

/// With `streamsocial.node.principal`, a node speaks only for itself, and no other client speaks for a node.
@Suite struct NodeNameRules {
  private let names: NodeNames

  init() throws { names = try #require(NodeNames("User:CN=node-{id}")) }

  private func isHeard(
    _ request: any NodeRequest, from name: String, onControllersPort: Bool = true
  ) -> Bool {
    do throws(ForeignNode) {
      try names.check(request, of: Principal(user: name), onControllersPort: onControllersPort)
      return true
    } catch { return false }
  }

  @Test func aNodeSpeaksForItselfAlone() {
    var heartbeat = BrokerHeartbeatRequest()
    heartbeat.brokerId = 2
    #expect(isHeard(heartbeat, from: "CN=node-2"))
    for other in ["CN=node-1", "CN=node-+2", "CN=node-02", "CN=node-", "CN=node-2x", "ada", "ANONYMOUS"] {
      #expect(!isHeard(heartbeat, from: other), "\(other) is not node 2")
    }
  }

  /// Consumers may send Fetch, but only nodes may name a replica in it.
  @Test func consumersNeedNoCertificateOfANode() {
    var fetch = FetchRequest()
    #expect(isHeard(fetch, from: "ada", onControllersPort: false))
    #expect(!isHeard(fetch, from: "ada"), "metadata is for nodes")
    #expect(isHeard(fetch, from: "CN=node-1"))
    fetch.replicaState.replicaId = 1
    #expect(!isHeard(fetch, from: "ada", onControllersPort: false))
    #expect(isHeard(fetch, from: "CN=node-1", onControllersPort: false))
  }

  /// Only nodes forward other clients' requests, because the controller trusts the sender that they name.
  @Test func onlyNodesPassOnRequestsOfOthers() {
    #expect(isHeard(EnvelopeRequest(), from: "CN=node-1"))
    #expect(!isHeard(EnvelopeRequest(), from: "ada"))
  }

  @Test func aNameWithoutAPlaceForTheNumberIsRefused() { #expect(NodeNames("User:CN=node") == nil) }

  private func login(_ line: String) throws -> ListenerLogin {
    let file = try BrokerConfiguration(
      parsing: """
        node.id=1
        controller.quorum.voters=1@127.0.0.1:9102
        listeners=SASL_SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9102
        log.dirs=/d
        \(line)
        """, file: "f")
    let log = Logger(level: .error, node: 1) { _ in }
    return try ListenerLogin(file.clientListeners[0], file, secrets: SystemRandomNumberGenerator(), log: log)
  }

  /// Anybody may send tokens before the login, and a large one takes long to read.
  @Test func tokensAreSmall() throws {
    #expect(try login("").maxTokenBytes == 32 << 10)
    #expect(try login("sasl.server.max.receive.size=1000").maxTokenBytes == 1000)
  }

  @Test func aCreatedUserReplacesThePasswordInTheFileUnlessNodesUseIt() throws {
    let login = try login(
      """
      sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
      sasl.jaas.config=ScramLoginModule required username="node" password="file" user_node="file" user_ada="file";
      """)
    let new = ScramCredential(.sha256, password: "new", salt: [1], iterations: 4096)
    let users = BrokerUsers(login: login, created: [.sha256: ["ada": new, "node": new]], nodes: nil)
    #expect(["file", "new", "file", "new"].map { users.isPassword($0, of: "ada") } == [false, true, false, true])
    #expect(users.scramCredential(.sha512, of: "ada") == nil)
    #expect(users.isPassword("file", of: "node") && users.scramCredential(.sha256, of: "node") != new)
  }

  /// An administrator who may create users cannot create one that counts as a node.
  @Test func passwordsOfNodesCountOnlyInTheFile() throws {
    let login = try login("sasl.jaas.config=ScramLoginModule required user_node-1=\"file\" user_ada=\"file\";")
    var random = SystemRandomNumberGenerator()
    let mechanism = ScramMechanism.sha512
    func credential(_ password: String) -> ScramCredential {
      let salt = (0..<20).map { _ in UInt8.random(in: .min ... .max, using: &random) }
      return ScramCredential(mechanism, password: password, salt: salt, iterations: 4096)
    }
    let created = ["node-1": credential("new"), "node-2": credential("new"), "ada": credential("new")]
    let users = BrokerUsers(login: login, created: [mechanism: created], nodes: NodeNames("User:node-{id}"))
    #expect(users.scramCredential(mechanism, of: "ada") == users.created[mechanism]?["ada"])
    #expect(users.scramCredential(mechanism, of: "node-2") == nil)
    let own = try #require(users.scramCredential(mechanism, of: "node-1"))
    #expect(own != users.created[mechanism]?["node-1"])
  }
}
