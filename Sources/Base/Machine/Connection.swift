import Primitives

/// A connection that carries Kafka's frames: a 32-bit size, then that many bytes.
public protocol Connection: AnyObject {
  /// The peer's address, for logs and group members.
  var peer: String { get }
  /// The socket's file descriptor. A new one gets the lowest free number.
  var descriptor: Int { get }
  var isClosed: Bool { get }
  /// The handshake is done, or none is needed.
  var isEstablished: Bool { get }
  /// The subject of the peer's certificate, as in RFC 2253: `CN=ada,O=Example`. Nil if the peer has shown none. Known
  /// once a frame has arrived.
  var peerSubject: String? { get }
  /// The same subject as OpenSSL writes it. It differs from Java's form in attributes such as `emailAddress`.
  var peerSubjectInOpenSSLForm: String? { get }

  /// Starts to pass frames to `owner`. The connection may retain its owner and what `limits` refers to until it is
  /// closed. A weak reference would make each use of the owner slower.
  ///
  /// With `security`, frames are encrypted after a handshake, in which the side that accepted the connection is the
  /// server. Frames that are sent earlier wait for it.
  func start(_ owner: any ConnectionOwner, _ limits: ConnectionLimits, _ security: (any TransportSecurity)?)
  /// Queues a copy of a whole frame, including its size field, or of a part of one. Everything queued in one turn of
  /// the loop is sent together.
  func send(_ bytes: UnsafeRawBufferPointer)
  /// Queues a buffer that contains a whole frame or a part of one.
  func send(_ payload: OutputBuffer)
  /// Sends what is queued, and then as much of this part of a file as the network takes now, without a copy. Returns how
  /// many bytes of the file are sent, which may be none. They must never change, because the system keeps using them.
  func sendAtOnce(_ range: Range<Int>, of file: any StoredFile) -> Int
  /// Tells the peer's TCP at once that its bytes have arrived. This is for requests whose responses take a while: by
  /// default, librdkafka and others send the next small request only after an acknowledgement (Nagle's algorithm), and
  /// the system would wait for a response to send it with.
  func acknowledge()
  /// Stops reading until `resume`.
  func pause()
  /// Frames that were received meanwhile are passed on in a later turn, never before this returns.
  func resume()
  /// Ends the connection. The owner gets no more calls.
  func close()
  /// Lets the owner keep the frame that it is getting in `received`, with its memory. Nil if that memory is needed for
  /// the next frames.
  func keepFrame() -> KeptFrame?

  /// Queued bytes that the network has not taken yet.
  var unsentBytes: Int { get }
  /// Since when the peer has taken no unsent bytes.
  var stalledSince: Instant { get }
  /// When the oldest frame that was not passed on yet began to arrive. Nil if there is none.
  var frameBegan: Instant? { get }
  /// Memory used by that frame and by others that were received after it.
  var incomingBytes: Int { get }
}

extension Connection {
  public func send(_ frame: [UInt8]) { frame.withUnsafeBytes { send($0) } }

  public func start(_ owner: any ConnectionOwner, _ limits: ConnectionLimits) { start(owner, limits, nil) }

  public var peerSubjectInOpenSSLForm: String? { peerSubject }

  public func acknowledge() {}

  public func sendAtOnce(_ range: Range<Int>, of file: any StoredFile) -> Int { 0 }

  /// Sends a buffer whose bytes may still be in their file. Reads only those that cannot be sent at once. False if that
  /// fails: then the frame is incomplete, and the connection is closed.
  package func sendUnread(_ payload: OutputBuffer) -> Bool {
    if let (file, position) = payload.unread {
      let sent = sendAtOnce(position..<position + payload.count, of: file)
      (payload.unread, payload.count) = (nil, payload.count - sent)
      let rest = UnsafeMutableRawBufferPointer(rebasing: payload.bytes[..<payload.count])
      guard (try? file.read(at: position + sent, into: rest)) == rest.count else {
        close()
        return false
      }
    }
    send(payload)
    return true
  }

  public func keepFrame() -> KeptFrame? { nil }
}

/// A received frame that its owner needs for longer than the call of `received`. Use it only on the connection's loop.
public final class KeptFrame {
  public let bytes: UnsafeMutableRawBufferPointer
  private let free: () -> Void

  public init(_ bytes: UnsafeMutableRawBufferPointer, free: @escaping () -> Void) {
    self.bytes = bytes
    self.free = free
  }

  public convenience init(copying frame: UnsafeRawBufferPointer) {
    let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: frame.count, alignment: 16)
    copy.copyMemory(from: frame)
    self.init(copy) { copy.deallocate() }
  }

  deinit { free() }
}

/// Encrypts the connections of one listener, or those to other nodes. Created by `Loop.security`.
public protocol TransportSecurity: AnyObject {
  /// When the own certificate or one of its authorities expires, in milliseconds since 1970. Nil without a certificate.
  var expiresAt: Int64? { get }
  /// Uses these settings for new connections. If they are invalid, the old ones stay.
  func replace(with settings: TLSSettings) throws(NetworkError)
}

/// Gets a connection's events. All calls come on the connection's loop.
public protocol ConnectionOwner: AnyObject {
  /// A whole frame without its size field. Its bytes may be changed in place, and are valid only during the call.
  /// `arrived`: when the turn of the loop that read it began.
  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant)
  /// The peer, an error or an invalid frame ended the connection. Not called after `close`.
  func ended(_ reason: String)
  /// The TLS handshake failed and the connection has ended. For example, one side rejected the other's certificate.
  func handshakeFailed(_ reason: String)
}

extension ConnectionOwner {
  public func handshakeFailed(_ reason: String) { ended(reason) }
}

/// Limits for what a peer may send, and for what may be queued for it.
public struct ConnectionLimits {
  /// Larger frames end the connection.
  public var frameBytes = 100 << 20
  /// The largest size of a frame that begins with these two bytes (Kafka's API key). Called only for frames of more
  /// than `smallFrameBytes`.
  public var frameBytesOf: ((Int16) -> Int)?
  /// While more unsent bytes than this are queued, no further frame is passed on. So a peer that does not read its
  /// responses gets no more of them.
  public var unsentBytes = Int.max

  public static let smallFrameBytes = 64 << 10

  public init(frameBytes: Int = 100 << 20) { self.frameBytes = frameBytes }

  /// Why a frame of this size is rejected. Nil if it is accepted. `firstField`: its first two bytes, if they have
  /// arrived.
  public func refusal(ofFrame size: Int, _ firstField: Int16?) -> String? {
    guard size >= 0, size <= frameBytes else {
      // The first bytes of a TLS handshake.
      let isHandshake = size >> 16 == 0x1603
      return "frame size \(size) is not between 0 and \(frameBytes)"
        + (isHandshake ? ": the peer speaks TLS, and this listener does not" : "")
    }
    guard size > Self.smallFrameBytes, let frameBytesOf, let firstField else { return nil }
    let limit = frameBytesOf(firstField)
    return size > limit ? "frame of \(size) bytes with API key \(firstField), more than the maximum of \(limit)" : nil
  }
}

/// A port that this process is bound to.
public protocol Listener: AnyObject {
  var port: UInt16 { get }
  /// Starts to accept connections.
  func listen() throws(NetworkError)
  /// Accepts no connections for this time. New ones wait.
  func rest(_ span: TimeSpan)
  func close()
}

/// Why a connection or a port could not be opened.
public struct NetworkError: Error, Equatable, Sendable, CustomStringConvertible {
  public enum Kind: Sendable {
    /// The peer's machine answered that nothing listens on this port.
    case refused
    case addressInUse
    case other
  }

  public var kind: Kind
  /// The operation that failed, and the system's error.
  public var description: String

  public init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}
