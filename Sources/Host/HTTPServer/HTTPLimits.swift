import CMicroHTTPD

/// Limits for one client, and for all clients together.
public struct HTTPLimits: Sendable {
  /// The largest number of connections. Others wait in the kernel's queue, and connections without a request are closed
  /// to make room for them.
  public var connections = 256
  /// Memory for each connection. Request line and headers must fit into it (otherwise 414 or 431). Bytes.
  public var connectionBytes = 32 << 10
  /// The largest body. Larger ones are rejected (413).
  public var bodyBytes = 1 << 20
  /// Whether a body may have `Content-Encoding: gzip`. The handler must unpack it, and limit the result.
  public var acceptsGzip = false
  /// The most memory for all arriving bodies together. Further requests are rejected (429).
  public var allBodiesBytes = 64 << 20
  /// The most memory for all responses that clients have not received yet. Further requests are rejected (429).
  public var allAnswersBytes = 64 << 20
  /// How long a client may take for each step: to send a request's head, to send its body, to receive the response.
  /// Large bodies and responses get more time. Event streams use heartbeats instead.
  public var idleSeconds = 30
  /// The additional time for bodies and responses allows this speed. Slower clients are disconnected.
  public var bytesPerSecond = 16 << 10
  /// The most open event streams (otherwise 503).
  public var streams = 64
  /// Limits for the queue of one event stream. If a client reads too slowly, its oldest events are dropped.
  public var streamQueuedEvents = 64
  public var streamQueuedBytes = 8 << 20
  /// How often a comment is sent on each event stream, to notice clients that are gone.
  public var heartbeatSeconds = 10

  /// False on macOS. Tests set it to try that mode on Linux.
  var usesEpoll = cmhd_has_epoll() != 0
  /// `connections`, or fewer if the system cannot watch so many.
  var possibleConnections: Int { usesEpoll ? connections : min(connections, Int(cmhd_select_connections())) }

  public init() {}
}
