import Machine
import Primitives

/// A listener that reports when it begins to accept connections.
final class WatchedListener: Listener {
  private let base: any Listener
  private let opened: () -> Void

  init(_ base: any Listener, opened: @escaping () -> Void) {
    self.base = base
    self.opened = opened
  }

  var port: UInt16 { base.port }

  func listen() throws(NetworkError) {
    try base.listen()
    opened()
  }

  func rest(_ span: TimeSpan) { base.rest(span) }
  func close() { base.close() }
}
