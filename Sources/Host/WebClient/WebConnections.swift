import CCurl
import Synchronization

/// Keeps connections open between requests. Several threads can use it at once, each with a connection of its own.
package final class WebConnections: Sendable {
  /// A handle of libcurl, which owns its connections. Only one thread uses it at a time.
  final class Handle: @unchecked Sendable {
    let curl: UnsafePointer<ccurl>
    let pointer: UnsafeMutableRawPointer

    init() throws(WebRequest.Failure) {
      let curl = try Curl.loaded.get().functions
      guard let pointer = curl.pointee.easy_init() else { throw WebRequest.Failure(reason: "libcurl cannot start") }
      (self.curl, self.pointer) = (curl, pointer)
    }

    deinit { curl.pointee.easy_cleanup(pointer) }
  }

  private let idle = Mutex<[Handle]>([])
  let authorities: SharedAuthorities?

  /// This does not load libcurl yet.
  package init() { authorities = nil }

  /// Makes new connections cheap. All requests must have the same `authorities`. `say` gets news about their file.
  package init(sharingAuthorities say: @escaping @Sendable (String) -> Void) {
    authorities = SharedAuthorities(say: say)
  }

  func take() throws(WebRequest.Failure) -> Handle {
    if let handle = idle.withLock({ $0.popLast() }) { return handle }
    return try Handle()
  }

  func giveBack(_ handle: Handle) { idle.withLock { $0.append(handle) } }
}
