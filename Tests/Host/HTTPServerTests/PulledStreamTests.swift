import EventLoop
import HTTPTestClient
import Testing

@testable import HTTPServer

/// Streams whose content is created when the socket has room.
@Suite struct PulledStreamTests {
  private final class Source: @unchecked Sendable {
    var stream: PulledStream?
    var waiting: [UInt8] = []
    /// What the next heartbeat sends. The others send nothing, so they may come at any time.
    var atRest: [UInt8] = []
    var asked = 0
    var isEndless = false
    let ended = Locked(0)
  }

  private func serve() throws -> (TestServer, Source) {
    let source = Source()
    var limits = HTTPLimits()
    limits.heartbeatSeconds = 1
    let server = try TestServer(limits: limits) { server in
      server.route(.get, "/events") { _, responder in
        guard let stream = responder.pulledStream(retryMilliseconds: 1000) else { return }
        source.stream = stream
        stream.next = { space in
          source.asked += 1
          if source.isEndless {
            space.initializeMemory(as: UInt8.self, repeating: 0x61)
            return space.count
          }
          let count = min(space.count, source.waiting.count)
          space.copyBytes(from: source.waiting[..<count])
          source.waiting.removeFirst(count)
          return count
        }
        stream.rested = {
          source.waiting = source.atRest
          source.atRest = []
        }
        stream.closed = { source.ended.withLock { $0 += 1 } }
      }
    }
    return (server, source)
  }

  private func subscribe(_ server: TestServer, receiveBytes: Int32? = nil) throws -> RawClient {
    let client = try RawClient(port: server.port, receiveBytes: receiveBytes)
    client.send("GET /events HTTP/1.1\r\n\(server.host)\r\n")
    #expect(try client.head().header("content-type") == "text/event-stream")
    #expect(String(decoding: try client.chunk(), as: UTF8.self) == "retry: 1000\n\n")
    return client
  }

  @Test func bytesComeWhenTheSourceWakes() throws {
    let (server, source) = try serve()
    let client = try subscribe(server)
    server.onLoop { _ in
      source.waiting = Array("data: 1\n\n".utf8)
      source.atRest = Array("id: 5\n\n".utf8)
      source.stream?.wake()
    }
    #expect(String(decoding: try client.chunk(), as: UTF8.self) == "data: 1\n\n")
    // A quiet stream sends something regularly. Otherwise nobody would notice that its client has disconnected.
    #expect(String(decoding: try client.chunk(), as: UTF8.self) == "id: 5\n\n")
    server.onLoop { _ in source.stream?.close() }
    #expect(try client.chunk().isEmpty)
    #expect(source.ended.withLock { $0 } == 0)
  }

  /// For a client that reads nothing, the source is asked only until the socket is full.
  @Test func slowReadersCostNoMemory() throws {
    let (server, source) = try serve()
    let client = try subscribe(server, receiveBytes: 4096)
    server.onLoop { _ in
      source.isEndless = true
      source.stream?.wake()
    }
    // Other clients are served, and the source is soon no longer asked.
    var before = -1
    while let asked = server.onLoop({ _ in source.asked }), asked != before {
      before = asked
      for _ in 0..<20 { #expect(try server.ask("GET /hello").status == 200) }
    }
    client.close()
    while source.ended.withLock({ $0 }) == 0 { #expect(try server.ask("GET /hello").status == 200) }
  }
}
