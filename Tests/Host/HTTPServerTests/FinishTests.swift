import EventLoop
import HTTPTestClient
import Testing

@testable import HTTPServer

/// A server that is told to finish completes open requests.
@Suite struct FinishTests {
  private final class Kept: @unchecked Sendable {
    let waiting = Locked<[HTTPResponder]>([])
    let isDone = Locked(false)
  }

  private func serve(_ kept: Kept) throws -> TestServer {
    try TestServer { server in
      server.route(.get, "/later") { _, responder in kept.waiting.withLock { $0.append(responder) } }
      server.route(.get, "/events") { _, responder in _ = responder.stream() }
    }
  }

  private func finish(_ server: TestServer, _ kept: Kept) {
    server.onLoop { server in
      server.finish { kept.isDone.withLock { $0 = true } }
    }
  }

  @Test func openRequestsAreAnswered() throws {
    let kept = Kept()
    let server = try serve(kept)
    let (client, stream, idle) = (try server.connect(), try server.connect(), try server.connect())
    stream.send("GET /events HTTP/1.1\r\n\(server.host)\r\n")
    #expect(try stream.head().status == 200)
    idle.send("GET /hello HTTP/1.1\r\n\(server.host)\r\n")
    #expect(try idle.answer().status == 200)
    client.send("GET /later HTTP/1.1\r\n\(server.host)\r\n")
    while kept.waiting.withLock({ $0.isEmpty }) { #expect(try server.ask("GET /hello").status == 200) }
    finish(server, kept)
    // Streams end, new clients are rejected, and an open connection ends with its next response.
    #expect(try !stream.chunk().isEmpty)
    #expect(try stream.chunk().isEmpty)
    #expect(throws: (any Error).self) { try server.ask("GET /hello") }
    idle.send("GET /hello HTTP/1.1\r\n\(server.host)\r\n")
    #expect(try idle.answer().header("connection")?.lowercased() == "close")
    #expect(idle.isEnded() && !kept.isDone.withLock { $0 })
    let responder = kept.waiting.withLock { $0.removeFirst() }
    responder.respondFromAnyThread(.text("at last"))
    #expect(try client.answer().text == "at last")
    #expect(client.isEnded())
    while !kept.isDone.withLock({ $0 }) { server.onLoop { _ in } }
  }

  @Test func aRequestWithoutAnswerDoesNotDelayTheEnd() throws {
    let kept = Kept()
    let server = try serve(kept)
    let client = try server.connect()
    client.send("GET /later HTTP/1.1\r\n\(server.host)\r\n")
    while kept.waiting.withLock({ $0.isEmpty }) { #expect(try server.ask("GET /hello").status == 200) }
    finish(server, kept)
    server.stop()
    #expect(client.isEnded())
    while !kept.isDone.withLock({ $0 }) { server.onLoop { _ in } }
  }
}
