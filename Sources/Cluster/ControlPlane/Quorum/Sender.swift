import Controller
import Peers
import Primitives
import Security
import Wire

/// The client that sent a request. Another node may have forwarded it.
package struct Sender: Sendable {
  package var principal: Principal
  package var host: String
  package var clientId: String?

  package init(principal: Principal, host: String, clientId: String?) {
    self.principal = principal
    self.host = host
    self.clientId = clientId
  }

  /// The client as quotas identify it.
  package var client: RequestClient {
    RequestClient(user: principal.name, alias: principal.alias, clientID: clientId ?? "")
  }
}

extension EnvelopeRequest {
  /// Forwards a request as Kafka does (KIP-590): the original request, together with its sender.
  init<Request: RequestMessage>(_ request: Request, version: Int16, from sender: Sender) {
    self.init()
    // The frame's size is left out.
    requestData = Array(request.frame(version: version, correlationId: 0, clientId: sender.clientId).dropFirst(4))
    requestPrincipal = sender.principal.serialized
    clientHostAddress = InternetAddress(sender.host)?.bytes ?? []
  }
}

extension Principal {
  /// Our own tagged field, for the name of a principal that has an alias. The alias then takes the name's place,
  /// because nodes of older releases know a certificate only by that form.
  private static let nameTag: UInt32 = 10_000

  /// In the format of Kafka's DefaultKafkaPrincipalBuilder: a 16-bit version, then a message.
  var serialized: [UInt8] {
    var data = DefaultPrincipalData()
    data.type = type
    data.name = alias ?? name
    if alias != nil { data.unknownTags.fields = [.init(tag: Self.nameTag, bytes: Array(name.utf8))] }
    return [0, 0] + data.encoded(version: 0)
  }

  package init?(serialized bytes: [UInt8]) {
    guard bytes.starts(with: [0, 0]) else { return nil }
    do throws(DecodeError) {
      let data = try DefaultPrincipalData.decode(Array(bytes.dropFirst(2)), version: 0)
      self.init(type: data.type, name: data.name)
      if let field = data.unknownTags.fields.first(where: { $0.tag == Self.nameTag }) {
        name = String(decoding: field.bytes, as: UTF8.self)
        alias = data.name
      }
    } catch { return nil }
  }
}

extension PeerChannel {
  /// Forwards a client's request.
  func send<Request: RequestMessage>(
    _ request: Request, version: Int16, from sender: Sender, timeout: TimeSpan,
    _ done: @escaping (Result<Request.Response, PeerFailure>) -> Void
  ) {
    send(EnvelopeRequest(request, version: version, from: sender), version: 0, timeout: timeout) { result in
      done(result.flatMap { $0.opened(version: version) })
    }
  }
}

extension EnvelopeResponse {
  /// The response in the Envelope.
  fileprivate func opened<Response: ResponseMessage>(version: Int16) -> Result<Response, PeerFailure> {
    guard errorCode == 0, let responseData else {
      let error = ErrorCode(rawValue: errorCode) ?? .unknownServerError
      return .failure(error == .notController ? .notController : .malformed("an Envelope with \(error.name)"))
    }
    return responseData.withUnsafeBytes { bytes in
      do throws(DecodeError) {
        let (_, response, errors) = try Response.decodeCountedFrame(bytes, version: version, ownsRecords: true)
        return errors.isOnly(ErrorCode.notController.rawValue) ? .failure(.notController) : .success(response)
      } catch { return .failure(.malformed("\(error)")) }
    }
  }
}
