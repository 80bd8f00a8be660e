#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// The C function, which a method of the same name hides.
private func systemClose(_ descriptor: Int32) -> Int32 { close(descriptor) }

/// A connection that sends one frame at a time and waits for the response. Never blocks.
struct HostileConnection {
  enum State {
    case closed
    case connecting
    /// A part of the frame was sent: `sent` bytes.
    case sending
    case waiting
  }

  let port: UInt16
  private(set) var descriptor: Int32 = -1
  private(set) var state = State.closed
  private(set) var frame: [UInt8] = []
  private var sent = 0
  /// The received response, including its size field.
  private(set) var answer: [UInt8] = []
  /// When the current frame was passed to `begin`, in milliseconds.
  private(set) var since: Int64 = 0

  init(port: UInt16) { self.port = port }

  var events: Int16 { state == .waiting ? Int16(POLLIN) : Int16(POLLOUT | POLLIN) }

  /// Starts to send a frame. Returns false if the port refuses connections.
  mutating func begin(_ frame: [UInt8], at now: Int64) -> Bool {
    self.frame = frame
    since = now
    sent = 0
    answer = []
    if state != .closed {
      state = .sending
      return true
    }
    #if canImport(Darwin)
      descriptor = socket(AF_INET, SOCK_STREAM, 0)
    #else
      descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    #endif
    _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = port.bigEndian
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    let result = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    state = .connecting
    return result == 0 || errno == EINPROGRESS
  }

  mutating func close() {
    if descriptor >= 0 { _ = systemClose(descriptor) }
    descriptor = -1
    state = .closed
  }

  enum Outcome {
    case pending
    case answered
    /// The broker has closed the connection. This is a valid reaction.
    case ended
    case refused
  }

  /// Call it when the socket can be written or read.
  mutating func proceed(_ events: Int16) -> Outcome {
    if state == .connecting {
      var failure: Int32 = 0
      var size = socklen_t(MemoryLayout<Int32>.size)
      getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size)
      guard failure == 0 else {
        close()
        return .refused
      }
      state = .sending
    }
    if state == .sending {
      let count = frame.withUnsafeBytes {
        send(descriptor, $0.baseAddress?.advanced(by: sent), $0.count - sent, Int32(MSG_NOSIGNAL))
      }
      if count < 0, errno != EAGAIN { return end() }
      sent += max(0, count)
      if sent < frame.count { return .pending }
      state = .waiting
    }
    guard events & Int16(POLLIN | POLLHUP | POLLERR) != 0 else { return .pending }
    var buffer = [UInt8](repeating: 0, count: 16 << 10)
    while true {
      let count = recv(descriptor, &buffer, buffer.count, 0)
      if count < 0, errno == EAGAIN { return .pending }
      guard count > 0 else { return end() }
      answer += buffer[..<count]
      if answer.count >= 4, answer.count >= 4 + answer.prefix(4).reduce(0, { $0 << 8 | Int($1) }) { return .answered }
    }
  }

  private mutating func end() -> Outcome {
    close()
    return .ended
  }
}
