import Primitives
import Security
import Wire

extension Admin {
  /// The access control entries that match a filter.
  public func acls(
    _ filter: AccessControlFilter = AccessControlFilter(), timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> [AccessControlEntry] {
    let response = try await broker.send(DescribeAclsRequest(filter), timeout: timeout)
    try BrokerError.check(response.errorCode, response.errorMessage)
    return AccessControlEntry.entries(in: response)
  }

  /// Adds entries. Existing entries stay.
  public func addAcls(_ entries: [AccessControlEntry], timeout: Duration = .seconds(30)) async throws(BrokerError) {
    var request = CreateAclsRequest()
    request.creations = entries.map(CreateAclsRequest.AclCreation.init)
    let response = try await broker.send(request, timeout: timeout)
    for result in response.results { try BrokerError.check(result.errorCode, result.errorMessage) }
  }

  /// Deletes the entries that match one of the filters, and returns them.
  public func deleteAcls(
    _ filters: [AccessControlFilter], timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> [AccessControlEntry] {
    var request = DeleteAclsRequest()
    request.filters = filters.map(DeleteAclsRequest.DeleteAclsFilter.init)
    let response = try await broker.send(request, timeout: timeout)
    for result in response.filterResults { try BrokerError.check(result.errorCode, result.errorMessage) }
    return response.filterResults.flatMap { $0.matchingAcls.map { AccessControlEntry($0) } }
  }
}
