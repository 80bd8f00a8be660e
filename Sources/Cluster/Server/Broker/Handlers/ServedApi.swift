import Controller
import Primitives
import Wire

/// One API that this broker serves. `ServedApis` lists them all.
package final class ServedApi: Sendable {
  /// Decodes the request from its frame, which is valid only during the call. Answers with `context.reply`, now or
  /// later.
  typealias Handler = (_ context: RequestContext, _ frame: UnsafeMutableRawBufferPointer, _ bodyStart: Int) throws ->
    Void
  /// Picks the API's handler among those of a listener, once.
  typealias Choice<Handlers> = @Sendable (Handlers) -> Handler
  /// The same for a function that takes the decoded request.
  typealias Method<Handlers, Request> = @Sendable (Handlers) -> (RequestContext, Request) -> Void

  package let key: ApiKey
  /// The versions that are served.
  package let versions: ClosedRange<Int16>
  /// The versions that ApiVersions lists.
  package let announced: ClosedRange<Int16>
  package let size: RequestSize
  /// What Kafka supports and this broker does not, for `docs/reference/protocol-support.md`.
  package let without: String
  /// The handler on the listeners for clients and other brokers. Nil if the API is not served there.
  let clients: Choice<BrokerHandlers>?
  /// The handler on the controllers' listener. Nil if the API is not served there.
  let controllers: Choice<ControllerHandlers>?

  /// Whether any broker forwards the request to the active controller.
  let isForwarded: Bool

  /// The first version whose requests have tagged fields, also in their headers.
  private let firstFlexibleVersion: Int16

  func isFlexible(_ version: Int16) -> Bool { version >= firstFlexibleVersion }

  package var isForClients: Bool { clients != nil }
  package var isForControllers: Bool { controllers != nil }

  /// `versions` are all versions of the schema by default. `announcedFrom` is the first version that ApiVersions lists,
  /// if that is not the first one served.
  init<Request: RequestMessage>(
    _: Request.Type, clients: Choice<BrokerHandlers>? = nil, controllers: Choice<ControllerHandlers>? = nil,
    _ size: RequestSize = .naming, versions: ClosedRange<Int16>? = nil, announcedFrom: Int16? = nil,
    without: String = "", isForwarded: Bool = false
  ) {
    key = Request.apiKey
    firstFlexibleVersion = Request.firstFlexibleVersion ?? .max
    self.isForwarded = isForwarded
    self.versions = versions ?? Request.validVersions
    announced = (announcedFrom ?? self.versions.lowerBound)...self.versions.upperBound
    self.size = size
    self.without = without
    self.clients = clients
    self.controllers = controllers
  }

  /// Served on the listener for clients and other brokers.
  static func clients<Request: AuthorizedRequest>(
    _ request: Request.Type, _ handler: @escaping Method<BrokerHandlers, Request>, _ size: RequestSize = .naming,
    versions: ClosedRange<Int16>? = nil, without: String = ""
  ) -> ServedApi {
    ServedApi(request, clients: reading(handler), size, versions: versions, without: without)
  }

  /// Requests about the state of the cluster. As in Kafka, they are handled when the connection's earlier requests are
  /// answered. Otherwise the response could be outdated when it is sent, because an earlier Produce may wait for long.
  static func questions<Request: AuthorizedRequest>(
    _ request: Request.Type, _ handler: @escaping Method<BrokerHandlers, Request>, _ size: RequestSize = .naming,
    without: String = ""
  ) -> ServedApi {
    let inTurn: Method<BrokerHandlers, Request> = { handlers in
      let answer = handler(handlers)
      return { context, question in context.inTurn { answer(context, question) } }
    }
    return .clients(request, inTurn, size, without: without)
  }

  /// Requests with data of a group's member. `tooLarge` is the error for more data than any group may have. Such a
  /// request is not even decoded, because copying a hundred megabytes takes longer than a turn may.
  static func members<Request: MemberRequest>(
    _ request: Request.Type, _ handler: @escaping Method<BrokerHandlers, Request>, tooLarge: ErrorCode
  ) -> ServedApi {
    ServedApi(
      request,
      clients: { handlers in
        let read = reading(handler)(handlers)
        return { context, frame, bodyStart in
          guard frame.count <= RequestLimits.memberBytes else { return context.reply(Request.Response(tooLarge)) }
          try read(context, frame, bodyStart)
        }
      }, .large)
  }

  /// Served on the controllers' listener.
  static func controllers<Request: AuthorizedRequest>(
    _ request: Request.Type, _ handler: @escaping Method<ControllerHandlers, Request>, _ size: RequestSize = .naming,
    without: String = ""
  ) -> ServedApi {
    ServedApi(request, controllers: reading(handler), size, without: without)
  }

  /// Served on both listeners.
  static func both<Request: AuthorizedRequest>(
    _ request: Request.Type, _ clients: @escaping Method<BrokerHandlers, Request>,
    _ controllers: @escaping Method<ControllerHandlers, Request>, _ size: RequestSize = .naming, without: String = ""
  ) -> ServedApi {
    ServedApi(request, clients: reading(clients), controllers: reading(controllers), size, without: without)
  }

  /// Served on both listeners by a function that needs only the request's context.
  static func both<Request: AuthorizedRequest>(
    _ request: Request.Type, _ handler: @escaping @Sendable (RequestContext, Request) -> Void,
    _ size: RequestSize = .naming
  ) -> ServedApi {
    .both(request, { _ in handler }, { _ in handler }, size)
  }

  /// A request that nodes send to the active controller, on the controllers' listener.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  static func nodes<Request: ControllerRequest & AuthorizedRequest>(
    _ request: Request.Type, _ size: RequestSize = .naming, without: String = ""
  ) -> ServedApi {
    .controllers(request, { $0.controller.decide }, size, without: without)
  }

  /// A request that operators send to the active controller. Any broker forwards it.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  static func operators<Request: ControllerRequest & AuthorizedRequest>(
    _ request: Request.Type, _ size: RequestSize = .naming, without: String = ""
  ) -> ServedApi {
    let forward: Method<BrokerHandlers, Request> = { $0.forwarding.forward }
    let decide: Method<ControllerHandlers, Request> = { $0.controller.decide }
    return ServedApi(
      request, clients: reading(forward), controllers: reading(decide), size, without: without, isForwarded: true)
  }

  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  private static func reading<Handlers, Request: AuthorizedRequest>(
    _ method: @escaping Method<Handlers, Request>
  ) -> Choice<Handlers> {
    { decoding(for: method($0)) }
  }

  /// Decodes the request. With an authorizer, removes what its sender may not do.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  private static func decoding<Request: AuthorizedRequest>(
    for handler: @escaping (RequestContext, Request) -> Void
  ) -> Handler {
    { context, frame, bodyStart in
      let request: Request = try context.decode(frame, bodyStart)
      guard let access = context.access else { return handler(context, request) }
      func decide() -> AuthorizedPart<Request> {
        var allowed = request
        let permission = allowed.authorize(access, context)
        return AuthorizedPart(request: allowed, permission: permission)
      }
      func handle(_ part: AuthorizedPart<Request>) {
        switch part.permission {
        case .granted: handler(context, part.request)
        case .partly(let complete): handler(context.completing(complete), part.request)
        case .refused(let response): context.reply(response)
        }
      }
      guard frame.count > ServedApi.shortRequest else { return handle(decide()) }
      context.session.hold()
      var isThisTurn = true
      access.decideInTurns(decide, unless: { context.session.isEnded }) { part in
        func finish() {
          handle(part)
          context.session.release()
        }
        if isThisTurn { finish() } else { context.session.loop.nextTurn("a request with many names", finish) }
      }
      isThisTurn = false
    }
  }

  /// A request with fewer bytes cannot name so many resources that the decisions take several turns of the loop.
  private static let shortRequest = 16 << 10
}

extension ServedApis {
  static let byKey: [ServedApi?] = {
    var table = [ServedApi?](repeating: nil, count: 1 + (all.map { Int($0.key.rawValue) }.max() ?? 0))
    for api in all { table[Int(api.key.rawValue)] = api }
    return table
  }()

  /// The API for the key in a request. Nil if neither listener serves it.
  static subscript(_ key: Int16) -> ServedApi? {
    key >= 0 && Int(key) < byKey.count ? byKey[Int(key)] : nil
  }
}
