import Foundation
import HTTPTestClient
import KafkaClient
import Synchronization

@testable import Monitor

#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// A small HTTP server on its own port. The test decides its responses, and it keeps all requests.
final class WebhookReceiver: Sendable {
  struct Request: Sendable {
    var line: String
    var headers: [String: String]
    var body: [UInt8]
  }

  let port: UInt16
  private let listener: TestListener
  private let statuses: Mutex<[Int]>
  let requests: AsyncStream<Request>
  private let arrived: AsyncStream<Request>.Continuation

  /// - Parameter statuses: for the first requests. −1 closes the connection without a response. Later requests get 204.
  init?(answering statuses: [Int] = []) {
    guard let listener = try? TestListener() else { return nil }
    self.listener = listener
    port = listener.port
    self.statuses = Mutex(statuses)
    (requests, arrived) = AsyncStream.makeStream()
    // The thread outlives this object. With the closed descriptor's number, it could accept another test's connection.
    let descriptor = dup(listener.descriptor)
    let serve = { @Sendable [weak self] in
      defer { _ = close(descriptor) }
      while true {
        let connection = accept(descriptor, nil, nil)
        guard connection >= 0 else { return }
        guard let self else {
          _ = close(connection)
          return
        }
        answer(connection)
        _ = close(connection)
      }
    }
    WorkerThread.start(serve)
  }

  deinit {
    shutdown(listener.descriptor, Int32(SHUT_RDWR))
    listener.close()
  }

  private func answer(_ connection: Int32) {
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 4_096)
    var request: Request?
    while request == nil {
      let count = read(connection, &chunk, chunk.count)
      guard count > 0 else { return }
      bytes += chunk[..<count]
      request = Self.parse(bytes)
    }
    let status = statuses.withLock { $0.isEmpty ? 204 : $0.removeFirst() }
    if status > 0 {
      let text = Array("HTTP/1.1 \(status) Words\r\nContent-Length: 0\r\n\r\n".utf8)
      _ = write(connection, text, text.count)
    }
    if let request { arrived.yield(request) }
  }

  private static func parse(_ bytes: [UInt8]) -> Request? {
    let text = String(decoding: bytes, as: UTF8.self)
    guard let end = text.range(of: "\r\n\r\n") else { return nil }
    let lines = text[..<end.lowerBound].split(separator: "\r\n")
    var headers: [String: String] = [:]
    for line in lines.dropFirst() {
      guard let colon = line.firstIndex(of: ":") else { continue }
      headers[String(line[..<colon])] = String(line[line.index(colon, offsetBy: 2)...])
    }
    let body = Array(text[end.upperBound...].utf8)
    guard body.count == headers["Content-Length"].flatMap({ Int($0) }) else { return nil }
    return Request(line: lines.first.map(String.init) ?? "", headers: headers, body: body)
  }
}
