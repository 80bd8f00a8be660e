import Machine
import Primitives
import Security
import Wire

/// Envelope, version 0 (KIP-590): another node forwards a client's request and names the client. The response contains
/// the one that the client would have got here.
extension ControlPlane {
  func envelope(_ context: RequestContext, _ request: EnvelopeRequest) {
    guard let principal = request.requestPrincipal.flatMap({ Principal(serialized: $0) }) else {
      return context.reply(EnvelopeResponse(.principalDeserializationFailure))
    }
    guard let host = InternetAddress(bytes: request.clientHostAddress) else {
      return context.reply(EnvelopeResponse(.invalidRequest))
    }
    var frame = request.requestData
    let isServed = frame.withUnsafeMutableBytes { bytes -> Bool in
      guard let prefix = try? RequestHeader.prefix(of: UnsafeRawBufferPointer(bytes)),
        let api = ServedApis[prefix.apiKey],
        api.isForwarded, api.versions.contains(prefix.apiVersion),
        let (header, start) = try? RequestHeader.decode(
          UnsafeRawBufferPointer(bytes), flexible: api.isFlexible(prefix.apiVersion))
      else { return false }
      let inner = context.inside(api.key, header, principal, host: "\(host)")
      return (try? api.controllers?(self, inner, bytes, start)) != nil
    }
    if !isServed { context.reply(EnvelopeResponse(.invalidRequest)) }
  }
}

extension EnvelopeRequest: ClusterRequest { static let right = AclOperation.clusterAction }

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
