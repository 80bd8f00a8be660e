import CUV
import Libc

/// Finds the addresses of host names for one loop.
///
/// A look-up can hang for many seconds and cannot be cancelled. libuv runs only two at a time, so the name of a dead
/// node would delay all others. Here each name has a thread of its own, and all who ask for it meanwhile share the
/// answer. Nothing is cached, because hosts move.
public final class NameLookup {
  typealias Answer = Result<[sockaddr_storage], IOError>

  private var waiting: [String: [(Answer) -> Void]] = [:]

  /// Calls `done` in a later turn, unless the loop ends first. IPv4 addresses come first, as in Java. They have no port.
  func addresses(of host: String, on loop: EventLoop, done: @escaping (Answer) -> Void) {
    waiting[host, default: []].append(done)
    guard waiting[host]?.count == 1 else { return }
    let report: @Sendable (Answer) -> Void = { answer in
      loop.submit { for done in loop.names.waiting.removeValue(forKey: host) ?? [] { done(answer) } }
    }
    let code = startThread { report(Self.addresses(of: host)) }
    if code != 0 { report(.failure(IOError(code: -code, operation: "resolve"))) }
  }

  /// Forgets who waits, when the loop ends.
  func end() { waiting = [:] }

  /// Blocks until the name server answers.
  static func addresses(of host: String) -> Answer {
    var hints = addrinfo()
    hints.ai_socktype = cuv_stream_socket()
    var list: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(host, nil, &hints, &list)
    guard code == 0, let list else {
      return .failure(IOError(code: (code == EAI_AGAIN ? UV_EAI_AGAIN : UV_EAI_NONAME).rawValue, operation: "resolve"))
    }
    defer { freeaddrinfo(list) }
    let all = sequence(first: list) { $0.pointee.ai_next }.map { cuv_address_of($0) }
    return .success(all.filter { $0.ss_family == AF_INET } + all.filter { $0.ss_family != AF_INET })
  }

  /// The name of the first address of this machine's name, as Java's `getCanonicalHostName` finds it. Blocks.
  public static func canonicalHostName() -> String {
    var name = [CChar](repeating: 0, count: 1025)
    func text() -> String { String(nullTerminated: name) }
    gethostname(&name, name.count - 1)
    let own = text()
    guard var address = try? addresses(of: own).get().first else { return own }
    return cuv_name_of(&address, &name, socklen_t(name.count)) == 0 ? text() : own
  }
}
