#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// A socket that listens on a free port of 127.0.0.1.
public struct TestListener: Sendable {
  public struct Failure: Error { public var code: Int32 }

  public let port: UInt16
  public let descriptor: Int32

  public init() throws {
    #if canImport(Glibc)
      // Tests run in parallel. A child process of another test must not inherit the socket and keep it open.
      let socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    #else
      let socket = Darwin.socket(AF_INET, SOCK_STREAM, 0)
    #endif
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isListening = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(socket, $0, size) == 0 && listen(socket, 64) == 0 && getsockname(socket, $0, &size) == 0
      }
    }
    guard isListening else { throw Failure(code: errno) }
    descriptor = socket
    port = UInt16(bigEndian: address.sin_port)
  }

  public func close() {
    #if canImport(Glibc)
      _ = Glibc.close(descriptor)
    #else
      _ = Darwin.close(descriptor)
    #endif
  }
}
