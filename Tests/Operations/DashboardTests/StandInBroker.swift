import Foundation
import HTTPTestClient
import Synchronization

/// A broker for tests, with the part of Kafka's protocol that the dashboard needs to read and write one topic, in old
/// versions. The test decides its answers.
final class StandInBroker: Sendable {
  static let topic = "letters"

  let port: UInt16
  /// By partition.
  let logs: [HandMadeLog]
  private let isSilent: Bool
  private let listener: TestListener
  private let state = Mutex(State())

  private struct State {
    var connections: [Int32] = []
    var isClosed = false
    var produced: [[UInt8]] = []
  }

  /// The Produce requests that it received.
  var produced: [[UInt8]] { state.withLock { $0.produced } }

  /// - Parameter isSilent: accepts connections but never answers.
  init(_ logs: [HandMadeLog] = [HandMadeLog()], isSilent: Bool = false) throws {
    let listener = try TestListener()
    self.listener = listener
    port = listener.port
    self.logs = logs
    self.isSilent = isSilent
    Thread.detachNewThread { [weak self] in
      while true {
        let connection = accept(listener.descriptor, nil, nil)
        guard connection >= 0 else { return }
        guard let self, keep(connection) else {
          Self.end(connection)
          return
        }
        Thread.detachNewThread { [weak self] in
          while let request = Self.frame(from: connection), let self {
            if let answer = answer(request) { Self.send(answer, to: connection) }
          }
          self?.forget(connection)
          Self.end(connection)
        }
      }
    }
  }

  deinit { close() }

  /// Closes all connections, and accepts no more.
  func close() {
    let isFirst = state.withLock { state in
      defer { state.isClosed = true }
      for connection in state.connections { shutdown(connection, Int32(SHUT_RDWR)) }
      return !state.isClosed
    }
    guard isFirst else { return }
    shutdown(listener.descriptor, Int32(SHUT_RDWR))
    listener.close()
  }

  private func answer(_ request: [UInt8]) -> [UInt8]? {
    if isSilent { return nil }
    if request.starts(with: [0, 0]) { state.withLock { $0.produced.append(request) } }
    return reply(to: request)
  }

  private func keep(_ connection: Int32) -> Bool {
    state.withLock { state in
      if !state.isClosed { state.connections.append(connection) }
      return !state.isClosed
    }
  }

  private func forget(_ connection: Int32) { state.withLock { $0.connections.removeAll { $0 == connection } } }

  // MARK: sockets

  private static func end(_ descriptor: Int32) {
    #if canImport(Glibc)
      _ = Glibc.close(descriptor)
    #else
      _ = Darwin.close(descriptor)
    #endif
  }

  private static func frame(from connection: Int32) -> [UInt8]? {
    guard let head = receive(4, from: connection) else { return nil }
    return receive(head.reduce(0) { $0 << 8 | Int($1) }, from: connection)
  }

  private static func receive(_ size: Int, from connection: Int32) -> [UInt8]? {
    var bytes: [UInt8] = []
    while bytes.count < size {
      var piece = [UInt8](repeating: 0, count: size - bytes.count)
      let count = recv(connection, &piece, piece.count, 0)
      guard count > 0 else { return nil }
      bytes += piece[..<count]
    }
    return bytes
  }

  private static func send(_ answer: [UInt8], to connection: Int32) {
    var frame = HandMadeBytes()
    frame.put(Int32(answer.count))
    var rest = (frame.bytes + answer)[...]
    while !rest.isEmpty {
      #if canImport(Glibc)
        let count = rest.withUnsafeBytes { Glibc.send(connection, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
      #else
        let count = rest.withUnsafeBytes { Darwin.send(connection, $0.baseAddress, $0.count, 0) }
      #endif
      guard count > 0 else { return }
      rest = rest.dropFirst(count)
    }
  }
}
