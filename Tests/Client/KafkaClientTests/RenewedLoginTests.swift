import EventLoop
import KafkaClient
import Machine
import Primitives
import Testing
import Wire

/// Logins that expire while their connection is in use (KIP-368).
@Suite(.timeLimit(.minutes(1))) struct RenewedLoginTests {
  /// A login takes two requests, and no other task's request may come in between.
  @Test func otherTasksDoNotInterruptALogin() async throws {
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule"
    let security = try ClientSecurity(
      properties: [
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": "\(module) required username=\"ada\" password=\"secret\";",
      ])
    let port = try await ForgetfulBroker.start()
    let connection = try await BrokerConnection.connect(
      to: ServerAddress(host: "127.0.0.1", port: port), security: security)
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<8 {
        group.addTask { for _ in 0..<25 { _ = try await connection.send(ListGroupsRequest()) } }
      }
      try await group.waitForAll()
    }
  }
}

/// Serves one connection, with logins that are valid for a millisecond. Like a broker, it closes the connection if
/// another request arrives during a login.
private final class ForgetfulBroker: ConnectionOwner {
  private let loop: EventLoop
  private var connection: (any Connection)?
  private var isLoggingIn = false

  private init(_ loop: EventLoop) { self.loop = loop }

  /// Returns its port.
  static func start() async throws -> UInt16 {
    try await withCheckedThrowingContinuation { continuation in
      WorkerThread.start {
        do {
          let loop = try EventLoop()
          let broker = ForgetfulBroker(loop)
          let listener = try loop.bind("127.0.0.1", 0) { connection in
            broker.connection = connection
            connection.start(broker, ConnectionLimits())
          }
          try listener.listen()
          continuation.resume(returning: listener.port)
          loop.run()
          listener.close()
        } catch {
          continuation.resume(throwing: error)
        }
      }
    }
  }

  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) {
    guard let header = try? RequestHeader.prefix(of: UnsafeRawBufferPointer(frame)) else { return end() }
    func answer(_ response: some ResponseMessage) {
      connection?.send(response.frame(version: header.apiVersion, correlationId: header.correlationId))
    }
    let api = ApiKey(rawValue: header.apiKey)
    guard isLoggingIn == (api == .saslAuthenticate) else { return end() }
    isLoggingIn = api == .saslHandshake
    switch api {
    case .apiVersions:
      var served = ApiVersionsResponse.ApiVersion()
      served.apiKey = ApiKey.listGroups.rawValue
      var response = ApiVersionsResponse()
      response.apiKeys = [served]
      answer(response)
    case .saslHandshake: answer(SaslHandshakeResponse())
    case .saslAuthenticate:
      var response = SaslAuthenticateResponse()
      response.sessionLifetimeMs = 1
      answer(response)
    default: answer(ListGroupsResponse())
    }
  }

  func ended(_ reason: String) { loop.stop() }

  private func end() {
    connection?.close()
    loop.stop()
  }
}
