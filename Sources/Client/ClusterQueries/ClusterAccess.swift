import Primitives
import Wire

/// The way to ask one cluster: `access.logs.ends(of: partitions)`. It finds the right brokers for each request.
///
/// Calls block, and try once. They rely on `metadata`, so make them inside `insist`, which renews that and repeats them.
package final class ClusterAccess {
  /// The topics that `metadata` describes.
  package enum Scope: Sendable {
    /// All that the login may see.
    case allTopics
    /// Those of these that exist. A topic that the login may not see is an error.
    case topics([String])

    package static let noTopics = Scope.topics([])
  }

  package private(set) var metadata = ClusterMetadata()
  private let link: any ClusterLink
  /// All known addresses. The first one is asked, until it fails.
  private var addresses: [String]

  package init(_ link: any ClusterLink) {
    self.link = link
    addresses = link.seeds
  }

  package var catalog: CatalogQueries { CatalogQueries(cluster: self) }
  package var reports: ReportQueries { ReportQueries(cluster: self) }
  package var logs: LogQueries { LogQueries(cluster: self) }
  package var coordinators: CoordinatorQueries { CoordinatorQueries(cluster: self) }
  package var orders: ClusterOrders { ClusterOrders(cluster: self) }

  /// Repeats `work` with new metadata while its errors may pass.
  ///
  /// - Parameters:
  ///   - renewsFirst: whether the first attempt needs new metadata, too.
  ///   - beforeRetry: lets time pass, or throws to give up.
  package func insist<Value>(
    about scope: Scope, renewsFirst: Bool = true, _ work: (ClusterAccess) throws -> Value,
    beforeRetry: (QueryError) throws -> Void
  ) throws -> Value {
    var isStale = renewsFirst
    while true {
      do {
        if isStale { try renewMetadata(scope) }
        return try work(self)
      } catch let error as QueryError where error.kind == .passing {
        try beforeRetry(error)
      }
      isStale = true
      // A broker that answers may still be cut off from its cluster, so the next one gets its turn.
      addresses = Array(addresses.dropFirst() + addresses.prefix(1))
    }
  }

  // MARK: requests

  /// Asks the broker at this address, or any broker.
  package func ask<Request: RequestMessage>(
    _ request: Request, at address: String? = nil, versions: ClosedRange<Int16> = 0...Int16.max
  ) throws -> Request.Response {
    guard let address = address ?? addresses.first else { throw QueryError(.refused, "no broker is known") }
    return try link.send([(address, request)], versions: versions)[0].get()
  }

  /// Sends the request to every living broker. The results are in the order of `metadata.addresses`.
  package func sendToAll<Request: RequestMessage>(
    _ request: Request, versions: ClosedRange<Int16> = 0...Int16.max
  ) -> [Result<Request.Response, QueryError>] {
    link.send(metadata.addresses.map { ($0, request) }, versions: versions)
  }

  /// Like `sendToAll`, but every broker must answer.
  func askAll<Request: RequestMessage>(_ request: Request) throws -> [Request.Response] {
    try sendToAll(request).map { try $0.get() }
  }

  /// Sends each leader one request, with its partitions in their order. Throws if a partition has no leader.
  func sendToLeaders<Request: RequestMessage>(
    of places: [TopicPartition], versions: ClosedRange<Int16>, _ request: ([AskedTopic]) -> Request
  ) throws -> [Result<Request.Response, QueryError>] {
    var shares: [String: [AskedTopic]] = [:]
    for place in places {
      guard let (address, epoch) = metadata.leader(of: place) else {
        throw QueryError(.passing, "\(place) has no leader")
      }
      var share = shares.removeValue(forKey: address) ?? []
      if share.last?.topic != place.topic { share.append((place.topic, [])) }
      share[share.count - 1].partitions.append((place, epoch))
      shares[address] = share
    }
    let requests = shares.sorted { $0.key < $1.key }.map { (address: $0.key, request: request($0.value)) }
    return link.send(requests, versions: versions)
  }

  /// Like `sendToLeaders`, but every leader must answer.
  func askLeaders<Request: RequestMessage>(
    of places: [TopicPartition], versions: ClosedRange<Int16> = 0...Int16.max, _ request: ([AskedTopic]) -> Request
  ) throws -> [Request.Response] {
    try sendToLeaders(of: places, versions: versions, request).map { try $0.get() }
  }

  // MARK: metadata

  func askForMetadata(_ scope: Scope) throws -> MetadataResponse {
    let names: [String]? = if case .topics(let names) = scope { names } else { nil }
    return try ask(MetadataRequest(describing: names), versions: 4...Int16.max)
  }

  private func renewMetadata(_ scope: Scope) throws {
    let response = try askForMetadata(scope)
    guard !response.brokers.isEmpty else { throw QueryError(.passing, "no broker is ready") }
    metadata = ClusterMetadata(response)
    addresses += metadata.addresses.filter { !addresses.contains($0) }
    guard case .topics = scope else { return }
    for topic in response.topics {
      try QueryError.check(topic.errorCode, topic.name ?? "", harmless: [.unknownTopicOrPartition])
    }
  }
}

extension Array {
  /// The elements in short lists, because brokers limit the size of requests.
  package func portions(of size: Int = 1000) -> [[Element]] {
    stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
  }
}
