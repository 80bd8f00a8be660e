import EventLoop
import Foundation
import HTTPServer
import HTTPTestClient
import Testing

/// A handler may answer after it has returned, on the loop or from another thread. The response must be sent at once,
/// and not only with the server's next event.
@Test func laterResponsesAreSentAtOnce() throws {
  let loop = try EventLoop()
  nonisolated(unsafe) let server = try HTTPServer(loop: loop, port: 0)
  server.route(.get, "/loop") { _, responder in loop.submit { responder.respond(.text("later")) } }
  server.route(.get, "/thread") { _, responder in
    Thread.detachNewThread { responder.respondFromAnyThread(.text("later")) }
  }
  loop.runOnNewThread {}
  defer {
    loop.submit {
      server.close()
      loop.stop()
    }
  }
  for path in ["/loop", "/thread", "/loop"] {
    // Less than the idle timeout, which would be the next event.
    let client = try RawClient(port: server.port, patience: 20)
    client.send("GET \(path) HTTP/1.1\r\nHost: 127.0.0.1:\(server.port)\r\n\r\n")
    #expect(try client.answer().status == 200, "\(path)")
  }
}
