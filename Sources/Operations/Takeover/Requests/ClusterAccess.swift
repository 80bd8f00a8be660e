import Primitives
import Wire

/// Connections to the brokers of one cluster, real or simulated.
package protocol ClusterLink {
  /// Addresses to begin with, as `host:port`.
  var seeds: [String] { get }

  /// Sends each request in the newest of `versions` that its broker has. Returns when all have ended, with the results
  /// in their order.
  func send<Request: RequestMessage>(
    _ requests: [(address: String, request: Request)], versions: ClosedRange<Int16>
  ) -> [Result<Request.Response, TakeoverError>]
}

/// Finds the right brokers for requests to one cluster.
final class ClusterAccess {
  let link: any ClusterLink
  var view = ClusterFacts()
  /// The first one is asked, until it fails.
  private var addresses: [String]

  init(_ link: any ClusterLink) { (self.link, addresses) = (link, link.seeds) }

  /// A broker that answers may still be cut off from its cluster.
  func turnToNextBroker() { addresses = Array(addresses.dropFirst() + addresses.prefix(1)) }

  func ask<Request: RequestMessage>(
    _ request: Request, at address: String? = nil, versions: ClosedRange<Int16> = 0...Int16.max
  ) throws -> Request.Response {
    guard let address = address ?? addresses.first else { throw TakeoverError(.refused, "no broker is known") }
    return try link.send([(address, request)], versions: versions)[0].get()
  }

  /// The responses are in the order of `view.addresses`.
  func askAll<Request: RequestMessage>(_ request: Request) throws -> [Request.Response] {
    try link.send(view.addresses.map { ($0, request) }, versions: 0...Int16.max).map { try $0.get() }
  }

  /// The partitions of one topic that one broker leads.
  typealias Led = (topic: String, partitions: [(place: TopicPartition, epoch: Int32)])

  /// Sends each leader one request, with its partitions in their order.
  func askLeaders<Request: RequestMessage>(
    of places: [TopicPartition], versions: ClosedRange<Int16> = 0...Int16.max, _ request: ([Led]) -> Request
  ) throws -> [Request.Response] {
    var shares: [String: [Led]] = [:]
    for place in places {
      guard let (address, epoch) = view.leader(of: place) else {
        throw TakeoverError(.passing, "\(place) has no leader")
      }
      var share = shares.removeValue(forKey: address) ?? []
      if share.last?.topic != place.topic { share.append((place.topic, [])) }
      share[share.count - 1].partitions.append((place, epoch))
      shares[address] = share
    }
    let requests = shares.sorted { $0.key < $1.key }.map { (address: $0.key, request: request($0.value)) }
    return try link.send(requests, versions: versions).map { try $0.get() }
  }

  /// Nil names mean all topics.
  func metadata(of names: [String]?) throws -> MetadataResponse {
    var request = MetadataRequest()
    request.allowAutoTopicCreation = false
    request.topics = names?.map { name in
      var topic = MetadataRequest.MetadataRequestTopic()
      topic.name = name
      return topic
    }
    return try ask(request, versions: 4...Int16.max)
  }

  func renewMetadata() throws {
    let response = try metadata(of: nil)
    guard !response.brokers.isEmpty else { throw TakeoverError(.passing, "no broker is ready") }
    (view.id, view.brokers, view.topics) = (response.clusterId ?? "", [:], [:])
    for broker in response.brokers {
      let host = broker.host.contains(":") ? "[\(broker.host)]" : broker.host
      view.brokers[broker.nodeId] = "\(host):\(broker.port)"
    }
    for var topic in response.topics {
      topic.partitions.sort { $0.partitionIndex < $1.partitionIndex }
      view.topics[topic.name ?? ""] = topic
    }
    addresses += view.addresses.filter { !addresses.contains($0) }
  }
}

extension Array {
  /// Brokers limit the size of requests.
  func portions(of size: Int = 1000) -> [[Element]] {
    stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
  }
}
