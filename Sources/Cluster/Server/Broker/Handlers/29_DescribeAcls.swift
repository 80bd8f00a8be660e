import Primitives
import Security
import Wire

/// DescribeAcls, versions 1–3: the access control entries that match a filter, grouped by resource.
enum AclsHandler {
  static func describeAcls(_ context: RequestContext, _ request: DescribeAclsRequest) {
    var response = DescribeAclsResponse()
    response.errorMessage = nil
    if context.access == nil {
      response.errorCode = ErrorCode.securityDisabled.rawValue
      response.errorMessage = noAuthorizer
      return context.reply(response)
    }
    let filter = AccessControlFilter(request)
    if let problem = filter.problem {
      response.errorCode = ErrorCode.invalidRequest.rawValue
      response.errorMessage = problem
      return context.reply(response)
    }
    // There may be hundreds of thousands of entries, so another thread creates the response.
    context.reply(of: context.image.security.acls) { [response] acls in
      var response = response
      var places: [ResourcePattern: Int] = [:]
      for (_, entry) in acls.matches(of: filter) {
        let pattern = entry.pattern
        let place = places[pattern] ?? response.resources.count
        if place == response.resources.count {
          var resource = DescribeAclsResponse.DescribeAclsResource()
          resource.resourceType = pattern.type.rawValue
          resource.resourceName = pattern.name
          resource.patternType = pattern.patternType.rawValue
          response.resources.append(resource)
          places[pattern] = place
        }
        var acl = DescribeAclsResponse.AclDescription()
        acl.principal = entry.principal
        acl.host = entry.host
        acl.operation = entry.operation.rawValue
        acl.permissionType = entry.permission.rawValue
        response.resources[place].acls.append(acl)
      }
      return response
    }
  }
}
