import EventLoop
import HTTPTestClient
import Testing

@testable import HTTPServer

/// The mode that macOS uses.
@Test func theServerAnswersWithoutEpoll() throws {
  var limits = HTTPLimits()
  limits.usesEpoll = false
  limits.connections = 2000
  #expect(limits.possibleConnections < 1024)
  let server = try TestServer(limits: limits) { server in
    let loop = server.loop
    server.route(.get, "/later") { _, responder in loop.submit { responder.respond(.text("later")) } }
  }
  for path in ["/hello", "/later"] { #expect(try server.ask("GET \(path)").status == 200) }
}
