import Machine
import NodeConfiguration
import Peers
import Primitives
import Secrets
import SimulatedMachine
import Testing
import Wire

@testable import Broker

/// Goal: if another node does not respond during a login, the channel connects again soon. It does not wait for the
/// system's timeout. Method: the other machine accepts connections but never responds.
@Test func aLoginWithoutAnAnswerIsBegunAnew() throws {
  let configuration = try BrokerConfiguration(
    parsing: """
      node.id=2
      controller.quorum.voters=1@node-1:9093,2@node-2:9093
      listeners=SASL_PLAINTEXT://node-2:9092,CONTROLLER://node-2:9093
      listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
      log.dirs=/data
      sasl.enabled.mechanisms=SCRAM-SHA-256
      sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256
      sasl.jaas.config=ScramLoginModule required username="node" password="secret" user_node="secret";
      """, file: "server.properties")
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let silent = SimulatedHost("node-1", in: world).start()
  let process = SimulatedHost("node-2", in: world).start()
  var connections: [any Connection] = []
  let listener = try silent.data.bind("node-1", 9092) { connections.append($0) }
  try listener.listen()
  let log = Logger(level: .error, node: 2) { _ in }
  let security = try ListenerSecurity(
    configuration.interBrokerListener, configuration, on: process.data, process.files, secrets: RandomSource(seed: 1),
    log: log)
  let channel = PeerChannel(
    process.data, peer: BrokerID(1), host: "node-1", port: 9092, clientId: "test", security: security.toPeers(PeerRefusals()),
    log: log)
  // A follower retries, and sends no request before its login.
  for _ in 0..<300 {
    channel.connect()
    world.run(for: .milliseconds(50))
  }
  #expect(connections.count == 2)
}

/// Goal: a channel that must stay connected gives up an attempt without an answer, although it has nothing to send.
/// Method: the other machine drops all packets, and each attempt that is under way arrives once the link is back.
@Test func anIdleChannelBeginsASilentAttemptAnew() throws {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let silent = SimulatedHost("node-1", in: world).start()
  let process = SimulatedHost("node-2", in: world).start()
  var connections: [any Connection] = []
  let listener = try silent.data.bind("node-1", 9092) { connections.append($0) }
  try listener.listen()
  world.network["node-2", "node-1"].isCut = true
  let log = Logger(level: .error, node: 2) { _ in }
  let channel = PeerChannel(process.data, peer: BrokerID(1), host: "node-1", port: 9092, clientId: "test", log: log)
  channel.keepConnected()
  world.run(for: .seconds(3))
  world.network["node-2", "node-1"].isCut = false
  world.run(for: .seconds(5))
  #expect(connections.count == 2 && channel.isOpen)
}

/// Goal: requests time out during a slow TLS handshake, but start no further ones until it has failed.
/// Method: the other machine accepts connections, and never starts them.
@Test func aRequestTimeoutDoesNotRestartATLSHandshake() throws {
  let world = SimulatedWorld(seed: 1)
  defer { world.end() }
  let slow = SimulatedHost("node-1", in: world).start()
  let process = SimulatedHost("node-2", in: world).start()
  var connections: [any Connection] = []
  let listener = try slow.data.bind("node-1", 9092) { connections.append($0) }
  try listener.listen()
  let loop: any Loop = process.data
  let channel = PeerChannel(
    loop, peer: BrokerID(1), host: "node-1", port: 9092, clientId: "test",
    security: PeerSecurity(try loop.security(TLSSettings(), isServer: false)),
    log: Logger(level: .error, node: 2) { _ in })
  var timeouts = 0
  for _ in 0..<15 {
    channel.send(ApiVersionsRequest(), version: 0, timeout: .milliseconds(600)) { result in
      if case .failure(.timedOut) = result { timeouts += 1 }
    }
    world.run(for: .seconds(1))
  }
  #expect(timeouts == 15 && connections.count == 2)
}
