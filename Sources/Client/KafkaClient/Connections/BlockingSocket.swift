import Libc
import TLS

/// A TCP connection with blocking calls, with TLS if wanted. Every call ends at a deadline.
struct BlockingSocket: ~Copyable {
  typealias Deadline = ContinuousClock.Instant

  let address: ServerAddress
  private let descriptor: Int32
  private let encryption: EncryptedStream?

  var peerValidity: ChainValidity? { encryption?.peerValidity }

  /// Connects to the first address of the host that accepts.
  init(connectingTo address: ServerAddress, _ security: ClientSecurity, by deadline: Deadline) throws(BrokerError) {
    let context = security.context
    self.address = address
    let socket = try Self.connect(to: address, by: deadline)
    do throws(BrokerError) {
      encryption = try context.map { context throws(BrokerError) in
        try EncryptedStream(context, address, over: Self.carrier(socket, address, by: deadline), security.record)
      }
      descriptor = socket
    } catch {
      close(socket)
      throw error
    }
  }

  private static func connect(to address: ServerAddress, by deadline: Deadline) throws(BrokerError) -> Int32 {
    var hints = addrinfo()
    hints.ai_family = AF_UNSPEC
    hints.ai_socktype = streamSocket
    var found: UnsafeMutablePointer<addrinfo>?
    let failure = getaddrinfo(address.host, "\(address.port)", &hints, &found)
    guard failure == 0 else {
      throw .unreachable(address: address.description, reason: String(cString: gai_strerror(failure)))
    }
    defer { freeaddrinfo(found) }
    var untried = found.map { first in Array(sequence(first: first.pointee) { $0.ai_next?.pointee }) } ?? []
    var attempts: [pollfd] = []
    defer { for attempt in attempts { close(attempt.fd) } }
    var problem = EADDRNOTAVAIL
    // An address of a family that this machine lacks must not hide a refusal.
    func note(_ code: Int32) { if problem != ECONNREFUSED { problem = code } }
    while !untried.isEmpty || !attempts.isEmpty {
      if !untried.isEmpty {
        let (socket, code) = startConnecting(to: untried.removeFirst())
        guard code == 0 else {
          note(code)
          continue
        }
        attempts.append(pollfd(fd: socket, events: Int16(POLLOUT), revents: 0))
      }
      let left = try milliseconds(until: deadline, address)
      guard poll(&attempts, nfds_t(attempts.count), untried.isEmpty ? left : min(left, headStartMilliseconds)) > 0,
        let index = attempts.firstIndex(where: { $0.revents != 0 })
      else { continue }
      let socket = attempts.remove(at: index).fd
      var code: Int32 = 0
      var size = socklen_t(MemoryLayout<Int32>.size)
      getsockopt(socket, SOL_SOCKET, SO_ERROR, &code, &size)
      if code == 0 { return socket }
      note(code)
      close(socket)
    }
    throw unreachable(address, problem)
  }

  /// How long an address may be silent before the next one is tried beside it (RFC 8305).
  private static let headStartMilliseconds: Int32 = 200

  deinit { close(descriptor) }

  /// A socket that is connecting, or else the system's error.
  private static func startConnecting(to candidate: addrinfo) -> (socket: Int32, error: Int32) {
    let socket = socket(candidate.ai_family, candidate.ai_socktype, candidate.ai_protocol)
    guard socket >= 0 else { return (-1, errno) }
    _ = fcntl(socket, F_SETFD, FD_CLOEXEC)
    _ = fcntl(socket, F_SETFL, O_NONBLOCK)
    var one: Int32 = 1
    setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &one, socklen_t(MemoryLayout<Int32>.size))
    #if canImport(Darwin)
      setsockopt(socket, SOL_SOCKET, SO_NOSIGPIPE, &one, socklen_t(MemoryLayout<Int32>.size))
    #endif
    let status = Libc.connect(socket, candidate.ai_addr, candidate.ai_addrlen)
    let code = errno
    if status == 0 || code == EINPROGRESS { return (socket, 0) }
    close(socket)
    return (-1, code)
  }

  /// How long `poll` may wait. Throws after the deadline.
  private static func milliseconds(until deadline: Deadline, _ address: ServerAddress) throws(BrokerError) -> Int32 {
    let left = ContinuousClock.now.duration(to: deadline)
    guard left > .zero else { throw .timedOut(address: address.description) }
    return Int32(min(left.components.seconds, 1000) * 1000 + left.components.attoseconds / 1_000_000_000_000_000) + 1
  }

  private static func unreachable(_ address: ServerAddress, _ code: Int32) -> BrokerError {
    code == ECONNREFUSED
      ? .connectionRefused(address: address.description)
      : .unreachable(address: address.description, reason: errorText(code))
  }

  private static func wait(
    _ socket: Int32, for events: Int16, by deadline: Deadline, _ address: ServerAddress
  ) throws(BrokerError) {
    while true {
      var entry = pollfd(fd: socket, events: events, revents: 0)
      let ready = poll(&entry, 1, try milliseconds(until: deadline, address))
      if ready > 0 { return }
      if ready < 0, errno != EINTR { throw .disconnected(address: address.description) }
    }
  }

  private static func carrier(
    _ descriptor: Int32, _ address: ServerAddress, by deadline: Deadline
  ) -> EncryptedStream.Carrier {
    EncryptedStream.Carrier(
      send: { bytes throws(BrokerError) in try send(bytes, to: descriptor, address, by: deadline) },
      receive: { space throws(BrokerError) in try receive(into: space, from: descriptor, address, by: deadline) })
  }

  borrowing func send(_ bytes: [UInt8], by deadline: Deadline) throws(BrokerError) {
    let carrier = Self.carrier(descriptor, address, by: deadline)
    try bytes.withUnsafeBufferPointer { [encryption] bytes throws(BrokerError) in
      let raw = UnsafeRawBufferPointer(bytes)
      if let encryption { try encryption.send(raw, over: carrier) } else { try carrier.send(raw) }
    }
  }

  private static func send(
    _ bytes: UnsafeRawBufferPointer, to descriptor: Int32, _ address: ServerAddress, by deadline: Deadline
  ) throws(BrokerError) {
    var sent = 0
    while sent < bytes.count {
      let count = Libc.send(descriptor, bytes.baseAddress?.advanced(by: sent), bytes.count - sent, withoutSignal)
      if count > 0 {
        sent += count
      } else if errno == EAGAIN {
        try wait(descriptor, for: Int16(POLLOUT), by: deadline, address)
      } else if errno != EINTR {
        throw .disconnected(address: address.description)
      }
    }
  }

  /// Reads exactly `count` bytes.
  borrowing func receive(_ count: Int, by deadline: Deadline) throws(BrokerError) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    let carrier = Self.carrier(descriptor, address, by: deadline)
    try bytes.withUnsafeMutableBufferPointer { [encryption] bytes throws(BrokerError) in
      var received = 0
      while received < count {
        let rest = UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(bytes)[received...])
        let read =
          if let encryption { try encryption.receive(into: rest, over: carrier) } else { try carrier.receive(rest) }
        received += read
      }
    }
    return bytes
  }

  /// Reads some bytes, at least one.
  private static func receive(
    into space: UnsafeMutableRawBufferPointer, from descriptor: Int32, _ address: ServerAddress, by deadline: Deadline
  ) throws(BrokerError) -> Int {
    while true {
      let count = recv(descriptor, space.baseAddress, space.count, 0)
      if count > 0 { return count }
      if count == 0 { throw .disconnected(address: address.description) }
      if errno == EAGAIN {
        try wait(descriptor, for: Int16(POLLIN), by: deadline, address)
      } else if errno != EINTR {
        throw .disconnected(address: address.description)
      }
    }
  }
}
