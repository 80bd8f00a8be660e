import Primitives

/// One connection with its current request, and the deadline for the client's next step.
///
/// libmicrohttpd's own timeout ends only idle connections. A client that sends or reads a byte now and then could keep
/// one forever. So every step has a time limit, which is longer for many bytes.
final class Visit {
  let connection: OpaquePointer
  private(set) var exchange: Exchange?
  /// `distantFuture` while the client waits for the server.
  private(set) var due: Instant
  /// Since when the connection has had no request, or only the beginning of its head. Nil during a request.
  private(set) var idleSince: Instant?
  private let patience: TimeSpan
  private let bytesPerSecond: Int64

  init(_ connection: OpaquePointer, _ limits: HTTPLimits, now: Instant) {
    self.connection = connection
    patience = .seconds(Int64(limits.idleSeconds))
    bytesPerSecond = Int64(max(1, limits.bytesPerSecond))
    due = now + patience
    idleSince = now
  }

  /// Called when a request's first line has arrived.
  func began(_ exchange: Exchange, now: Instant) {
    self.exchange?.ended()
    self.exchange = exchange
    idleSince = now
    due = now + patience
  }

  /// Called when the request's head is complete.
  func headArrived() { idleSince = nil }

  /// Called when a piece of the request's body has arrived.
  func received(_ bytes: Int) { due = due + time(for: bytes) }

  /// Called when the server has the whole request, or sends events.
  func waitsForServer() { due = .distantFuture }

  /// Called when a response is sent.
  func answers(_ bytes: Int, now: Instant) { due = now + patience + time(for: bytes) }

  /// Called when the request is complete or has failed.
  func ended(now: Instant) {
    exchange?.ended()
    exchange = nil
    idleSince = now
    due = now + patience
  }

  private func time(for bytes: Int) -> TimeSpan {
    .microseconds(Int64(clamping: bytes).multiplied(clamping: 1_000_000) / bytesPerSecond)
  }
}
