import Controller
import Primitives
import Security
import Wire

/// A request that needs one right on the cluster. Without this right, the whole request is refused. `ServedApis.swift`
/// lists these rights.
protocol ClusterRequest: AuthorizedRequest {
  static var right: AclOperation { get }
}

/// A `ClusterRequest` that the active controller answers.
protocol ControllersClusterRequest: ClusterRequest, ControllerRequest {}

extension ControllersClusterRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    access.allowsOnCluster(Self.right) ? .granted : .refused(failed(.clusterAuthorizationFailed))
  }
}

extension ClusterRequest where Response: SingleErrorResponse {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<Response> {
    access.allowsOnCluster(Self.right) ? .granted : .refused(Response(.clusterAuthorizationFailed))
  }
}

/// Requests that change access control entries. Without an authorizer they are refused, because the entries would
/// protect nothing.
protocol AclRequest: ControllersClusterRequest {}
extension CreateAclsRequest: AclRequest {}
extension DeleteAclsRequest: AclRequest {}
let noAuthorizer = "No Authorizer is configured."

// Requests that everybody may send. Clients need them to log in and to find the cluster's brokers.

extension SaslHandshakeRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<SaslHandshakeResponse> { .granted }
}

extension SaslAuthenticateRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<SaslAuthenticateResponse> {
    .granted
  }
}

extension ApiVersionsRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<ApiVersionsResponse> { .granted }
}

extension DescribeClusterRequest: AuthorizedRequest {
  mutating func authorize(_ access: Access, _ context: RequestContext) -> Permission<DescribeClusterResponse> {
    // Clients need not know the controllers.
    guard context.session.security.isForControllers, !access.allowsOnCluster(.alter) else { return .granted }
    return .refused(DescribeClusterResponse(.clusterAuthorizationFailed))
  }
}

extension DescribeUserScramCredentialsRequest: AuthorizedRequest {
  mutating func authorize(
    _ access: Access, _ context: RequestContext
  ) -> Permission<DescribeUserScramCredentialsResponse> {
    if access.allowsOnCluster(.describe) { return .granted }
    // Kafka sends this error twice: for the request, and for a user without a name.
    var response = DescribeUserScramCredentialsResponse(.clusterAuthorizationFailed)
    var row = DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult()
    row.errorCode = response.errorCode
    response.results = [row]
    return .refused(response)
  }
}
