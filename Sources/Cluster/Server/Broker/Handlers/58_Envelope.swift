import Primitives
import Security
import Wire

/// Envelope, version 0 (KIP-590): another node forwards a client's request and names the client. The response contains
/// the one that the client would have got here.
enum EnvelopeHandler {
  static func envelope(_ context: RequestContext, _ request: EnvelopeRequest) {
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
      return (try? context.session.server.handler(of: api)?(inner, bytes, start)) != nil
    }
    if !isServed { context.reply(EnvelopeResponse(.invalidRequest)) }
  }
}

extension EnvelopeRequest: ClusterRequest { static let right = AclOperation.clusterAction }
