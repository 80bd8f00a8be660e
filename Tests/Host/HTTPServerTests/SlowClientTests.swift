import EventLoop
import HTTPTestClient
import Testing

@testable import HTTPServer

/// Clients that keep a connection open with very little traffic.
@Suite struct SlowClientTests {
  private static var impatient: HTTPLimits {
    var limits = HTTPLimits()
    limits.idleSeconds = 1
    limits.bytesPerSecond = 100 << 20
    return limits
  }

  /// The client sends something all the time, and still the connection ends.
  @Test(arguments: [
    ("GET /hello HTTP/1.1\r\nX: ", "x"), ("POST /echo HTTP/1.1\r\nHOSTContent-Length: 1000\r\n\r\n", "x"),
    ("POST /echo HTTP/1.1\r\nHOSTTransfer-Encoding: chunked\r\n\r\n", "1\r\nx\r\n"),
  ])
  func incompleteRequestsEnd(_ begin: String, _ drop: String) throws {
    let server = try TestServer(limits: Self.impatient)
    let client = try server.connect()
    client.send(begin.split(separator: "HOST", omittingEmptySubsequences: false).joined(separator: server.host))
    var drops = 0
    while !client.ends(within: 50), drops < 1000 {
      client.send(drop)
      drops += 1
    }
    #expect((2..<1000).contains(drops))
  }

  /// A handler may take longer than the time limit for clients.
  @Test func theServerMayTakeItsTime() throws {
    let server = try TestServer(limits: Self.impatient) { server in
      server.route(.get, "/late") { _, responder in
        var timer: LoopTimer?
        timer = try? LoopTimer(server.loop) {
          responder.respond(.text("late"))
          timer?.close()
        }
        timer?.start(after: .milliseconds(2500))
      }
    }
    #expect(try server.ask("GET /late").text == "late")
  }

  @Test func idleConnectionsMakeRoom() throws {
    var limits = HTTPLimits()
    limits.connections = 3
    let server = try TestServer(limits: limits)
    let idle = try (0..<3).map { _ in try server.connect() }
    #expect(try server.ask("GET /hello").text == "hello")
    #expect(idle.contains { $0.ends(within: 0) })
  }

  /// Otherwise a few clients that never send a whole head could hide that a broker is alive.
  @Test func incompleteHeadsMakeRoom() throws {
    var limits = HTTPLimits()
    limits.connections = 3
    limits.idleSeconds = 600
    let server = try TestServer(limits: limits)
    let slow = try (0..<3).map { _ in try server.connect() }
    for client in slow { client.send("GET /hello HTTP/1.1\r\nX: ") }
    #expect(try server.ask("GET /hello").text == "hello")
    #expect(slow.contains { $0.ends(within: 0) })
  }

  /// The memory for unread responses is limited, too.
  @Test func unreadResponsesAreLimited() throws {
    var limits = HTTPLimits()
    limits.allAnswersBytes = 48 << 20
    let server = try TestServer(limits: limits) { server in
      server.route(.get, "/large") { _, responder in
        responder.respond(HTTPResponse(body: [UInt8](repeating: 0x78, count: 20 << 20)))
      }
    }
    let clients = try (0..<3).map { _ in try RawClient(port: server.port, receiveBytes: 4096) }
    for client in clients[..<2] {
      client.send("GET /large HTTP/1.1\r\n\(server.host)\r\n")
      #expect(try client.head().status == 200)
    }
    clients[2].send("GET /large HTTP/1.1\r\n\(server.host)\r\n")
    let refusal = try clients[2].answer()
    #expect(refusal.status == 429 && refusal.header("retry-after") == "1")
    #expect(try server.ask("GET /hello").text == "hello")
    clients[0].close()
    while try server.ask("GET /large").status != 200 {}
  }
}
