import Primitives
import Wire

/// A request and the rights that it requires. Each served API declares them in `Access/`, or the table of APIs does not
/// compile. Produce and Fetch check each topic in their handlers instead.
///
/// Error codes, and what is hidden from whom, are Apache Kafka's: `Integration/test_access.py` compares them.
protocol AuthorizedRequest: RequestMessage {
  /// Removes from the request what `access` does not allow. If a request names very many resources, this is called
  /// several times, each time with the whole request; see ``Access/decideInTurns(_:then:)``.
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response>
}

/// The decision about a request.
enum Permission<Response> {
  case granted
  /// Only some parts were refused. The handler gets the rest, and this function adds the refused parts to its response.
  case partly((inout Response) -> Void)
  case refused(Response)

  /// Granted, unless parts of the request were refused.
  static func without<Denied>(
    _ denied: [Denied], _ complete: @escaping (inout Response, [Denied]) -> Void
  ) -> Permission {
    denied.isEmpty ? .granted : .partly { complete(&$0, denied) }
  }
}

/// What is left of a request, and the decision about it.
struct AuthorizedPart<Request: AuthorizedRequest> {
  var request: Request
  var permission: Permission<Request.Response>
}

extension Array {
  /// Removes the elements that are not allowed, and returns them.
  mutating func withdraw(unless isAllowed: (Element) -> Bool) -> [Element] {
    var denied: [Element] = []
    removeAll { element in
      if isAllowed(element) { return false }
      denied.append(element)
      return true
    }
    return denied
  }
}
