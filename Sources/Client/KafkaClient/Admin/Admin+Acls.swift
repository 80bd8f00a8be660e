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

  /// The super users of a broker, if possible the connected one. Nil if it does not tell them to this login.
  package func superUsers(timeout: Duration) async throws(BrokerError) -> [Principal]? {
    let brokers = try await broker.clusterState(ofTopics: [], timeout: timeout).brokers
    guard let own = brokers.first(where: { $0.address == broker.address }) ?? brokers.first else { return nil }
    let connection = own.address == broker.address ? broker : try? await broker.connect(to: own.address)
    let request = DescribeConfigsRequest(broker: own.id, keys: ["super.users"])
    let setting = try await connection?.send(request, timeout: timeout).results.first?.configs.first
    guard let setting, !setting.isSensitive else { return nil }
    return Principal.list(setting.value ?? "") ?? []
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
