import Machine
import Metadata
import NodeConfiguration
import Primitives
import Quorum
import Security
import Settings
import Wire

/// One request and the way to answer it. Each request must be answered exactly once.
struct RequestContext: Sendable {
  let session: ClientSession
  /// The request's number in its session.
  private let slot: Int
  let api: ApiKey
  let version: Int16
  let correlationId: Int32
  let clientId: String?
  /// Changes the response before it is sent.
  private var completion: Completion?
  /// Set if another node forwarded the request in an Envelope.
  private var envelope: Envelope?

  init(session: ClientSession, slot: Int, api: ApiKey, header: RequestHeader) {
    self.session = session
    self.slot = slot
    self.api = api
    version = header.apiVersion
    correlationId = header.correlationId
    clientId = header.clientId
  }

  var listener: Endpoint { session.security.listener }

  /// The rights of the request's sender. Nil without an authorizer.
  var access: Access? { envelope == nil ? session.access : envelope?.access }
  var sender: Sender {
    envelope?.sender ?? Sender(principal: session.principal, host: session.host, clientId: clientId)
  }
  /// The sender that a forwarded request names. Nil if neither rights nor quotas depend on it.
  var namedSender: Sender? {
    let (quotas, client) = (image.security.quotas, sender.client)
    let quota = quotas.limit(.controllerMutationRate, user: client.user, alias: client.alias, clientID: client.clientID)
    return access == nil && quota == nil ? nil : sender
  }
  /// The cluster's metadata, as the listener's loop knows it.
  var image: MetadataImage { session.image }
  func setting(_ setting: Setting) -> SettingValue? { session.server.settings.value(setting) }

  /// The same request, but `change` is applied to its response before it is sent.
  func completing<Response: ResponseMessage>(_ change: @escaping (inout Response) -> Void) -> RequestContext {
    var context = self
    context.completion = Completion { response in
      guard var changed = response as? Response else { return response }
      change(&changed)
      return changed
    }
    return context
  }

  /// The request that this Envelope contains, sent by another client.
  func inside(_ api: ApiKey, _ header: RequestHeader, _ principal: Principal, host: String) -> RequestContext {
    var context = RequestContext(session: session, slot: slot, api: api, header: header)
    context.envelope = Envelope(
      outer: self, sender: Sender(principal: principal, host: host, clientId: header.clientId),
      access: session.access(of: principal, host: host))
    return context
  }

  private func completed<Response: ResponseMessage>(_ response: Response) -> Response {
    guard let completion else { return response }
    return completion.apply(response) as? Response ?? response
  }

  /// The peer's address as group members show it: `/127.0.0.1`.
  var clientHost: String { "/\(session.connection.peer)" }

  /// Decodes the request's body. Record payloads become ranges of the frame. Throws if the request claims to come from
  /// a node that the client is not.
  func decode<Request: RequestMessage>(
    _ frame: UnsafeMutableRawBufferPointer, _ bodyStart: Int
  ) throws -> Request {
    let request = try Request.decode(
      UnsafeRawBufferPointer(frame), version: version, from: bodyStart, arrayBudget: RequestLimits.arrayBytes)
    if let names = session.security.nodeNames, let claim = request as? any NodeRequest {
      try names.check(claim, of: session.principal, onControllersPort: session.security.isForControllers)
    }
    return request
  }

  /// The response tells the client to wait for at least `waiting`.
  func reply<Response: ResponseMessage>(_ response: Response, waiting: TimeSpan = .zero) {
    guard !session.isEnded else { return }
    let (frame, gaps, errors) = throttled(completed(response), waiting: waiting).countedFrame(
      version: version, correlationId: correlationId)
    invariant(gaps.isEmpty, "\(Response.name) has payloads that are not given")
    if let envelope {
      var response = EnvelopeResponse()
      response.responseData = Array(frame.dropFirst(4))
      return envelope.outer.reply(response)
    }
    session.answer(slot, frame, errors)
  }

  /// Lets another thread create the response from something large, and free that. A client gets one such response at a
  /// time, because others need these threads, too.
  func reply<Large, Response: ResponseMessage>(
    of large: Large, _ answer: @escaping @Sendable (Large) -> Response
  ) {
    let parcel = Parcel(large)
    let (version, correlationId) = (version, correlationId)
    session.hold()
    guard completion == nil, envelope == nil, session.throttle == nil else {
      return session.loop.offload {
        answer(parcel.open())
      } then: {
        reply(large: $0)
        session.release()
      }
    }
    session.loop.offload {
      answer(parcel.open()).countedFrame(version: version, correlationId: correlationId)
    } then: { frame, _, errors in
      if !session.isEnded { session.answer(slot, frame, errors) }
      session.release()
    }
  }

  /// Counts the request against quotas, and sets `throttle_time_ms` if the client must wait.
  private func throttled<Response: ResponseMessage>(
    _ response: Response, _ payloads: [OutputBuffer] = [], waiting: TimeSpan = .zero
  ) -> Response {
    guard let throttle = session.throttle else { return response }
    let wait = session.account(
      to: throttle, slot, clientID: clientId, answerBytes: payloads.reduce(0) { $0 + $1.count }, waiting: waiting)
    guard wait > .zero, var told = response as? any ThrottledResponse else { return response }
    told.throttleTimeMs = Int32(clamping: wait.milliseconds)
    return told as? Response ?? response
  }

  /// Sends a response that may be large. Another thread encodes and frees it.
  func reply<Response: ResponseMessage>(large response: Response, payloads: [OutputBuffer] = []) {
    guard envelope == nil else { return reply(response) }
    let parcel = Parcel(throttled(completed(response), payloads))
    let (version, correlationId) = (version, correlationId)
    session.loop.offload {
      parcel.open().countedFrame(version: version, correlationId: correlationId)
    } then: { frame, gaps, errors in
      if !session.isEnded { session.answer(slot, frame, gaps, payloads, errors) }
    }
  }

  /// Sends a response with so many rows. Encoding and freeing very many takes longer than a turn may.
  func reply<Response: ResponseMessage>(_ response: Response, rows: Int) {
    if rows > 2000 { reply(large: response) } else { reply(response) }
  }

  /// Sends a response whose record payloads are encoded as gaps (`RecordBytes.gap`). `payloads` fill them in order, and
  /// must have their sizes.
  func reply<Response: ResponseMessage>(_ response: Response, payloads: [OutputBuffer]) {
    guard !session.isEnded else { return }
    let (frame, gaps, errors) = throttled(response, payloads).countedFrame(
      version: version, correlationId: correlationId)
    invariant(
      gaps.count == payloads.count && zip(gaps, payloads).allSatisfy { $0.count == $1.count },
      "payloads do not fill the gaps of \(Response.name)")
    session.answer(slot, frame, gaps, payloads, errors)
  }

  /// Whether a response would go to the connection at once.
  var isInTurn: Bool { session.isInTurn(slot) }

  /// Calls `begin` when all earlier requests of the connection have their responses.
  func inTurn(_ begin: @escaping () -> Void) { session.inTurn(slot, begin) }

  /// Calls `begin` when `gate` lets the request through. Pass `bytes` to `gate.left` when the request has its answer.
  func pass(_ gate: RequestGate, _ begin: @escaping (_ bytes: Int) -> Void) {
    let bytes = session.bytes(of: slot)
    gate.pass(session, slot, bytes: bytes) { begin(bytes) }
  }

  /// Call this when a Fetch turns out to be a follower's.
  func isFollowersFetch() {
    session.setKind(slot, .followerFetch)
    if !session.isBrokers { session.connections.belongsToBroker(session) }
  }

  /// The request uses this much more memory until it is answered.
  func keep(_ bytes: Int) { session.keep(bytes, slot: slot) }

  /// Ends a request that has no response (Produce with acks=0).
  func replyNothing() {
    if let throttle = session.throttle {
      _ = session.account(to: throttle, slot, clientID: clientId, answerBytes: 0, waiting: .zero)
    }
    session.answerNothing(slot)
  }
}

/// The Envelope request that contained another one, and the inner request's sender with its rights. Unchecked: it is
/// used only on the session's loop.
private final class Envelope: @unchecked Sendable {
  let outer: RequestContext
  let sender: Sender
  let access: Access?
  init(outer: RequestContext, sender: Sender, access: Access?) {
    self.outer = outer
    self.sender = sender
    self.access = access
  }
}

/// A change that is applied to a response. Unchecked: it is used only on the session's loop.
private final class Completion: @unchecked Sendable {
  let apply: (any ResponseMessage) -> any ResponseMessage
  init(_ apply: @escaping (any ResponseMessage) -> any ResponseMessage) { self.apply = apply }
}
