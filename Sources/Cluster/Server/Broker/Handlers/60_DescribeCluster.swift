import Partitions
import Primitives
import Wire

/// DescribeCluster, versions 0–2. As in Kafka, the clients' listener describes only brokers (endpoint type 1).
final class ClusterHandler {
  private let cluster: ClusterView
  private let clusterID: String

  init(_ cluster: ClusterView, _ clusterID: String) {
    self.cluster = cluster
    self.clusterID = clusterID
  }

  func describeCluster(_ context: RequestContext, _ request: DescribeClusterRequest) {
    var response = DescribeClusterResponse()
    response.clusterId = clusterID
    response.endpointType = 1
    if context.version >= 1, request.endpointType != 1 {
      response.errorCode = ErrorCode.mismatchedEndpointType.rawValue
      response.errorMessage = "This is a broker: it describes brokers (endpoint type 1) only"
      return context.reply(response)
    }
    if request.includeClusterAuthorizedOperations {
      response.clusterAuthorizedOperations = context.authorizedOperationsOnCluster()
    }
    response.controllerId = cluster.anyLiveBroker.rawValue
    let brokers = request.includeFencedBrokers ? cluster.image.sortedBrokers : cluster.image.liveBrokers
    response.brokers = brokers.map { broker in
      var entry = DescribeClusterResponse.DescribeClusterBroker()
      let endpoint = cluster.endpoint(of: broker, listener: context.listener.name)
      entry.brokerId = broker.id.rawValue
      entry.host = endpoint.host
      entry.port = Int32(endpoint.port)
      entry.rack = broker.rack
      entry.isFenced = broker.fenced
      return entry
    }
    context.reply(response)
  }
}

/// The controllers' listener describes only controllers (endpoint type 2).
extension QuorumHandler {
  func describeCluster(_ context: RequestContext, _ request: DescribeClusterRequest) {
    var response = DescribeClusterResponse()
    response.clusterId = quorum.members.clusterID
    response.endpointType = 2
    if context.version < 1 || request.endpointType != 2 {
      response.errorCode = ErrorCode.mismatchedEndpointType.rawValue
      response.errorMessage = "This is a controller: it describes controllers (endpoint type 2) only"
      return context.reply(response)
    }
    if request.includeClusterAuthorizedOperations {
      response.clusterAuthorizedOperations = context.authorizedOperationsOnCluster()
    }
    response.controllerId = quorum.raft.leaderID?.rawValue ?? -1
    response.brokers = quorum.raft.voterAddresses.map { voter in
      var entry = DescribeClusterResponse.DescribeClusterBroker()
      entry.brokerId = voter.id.rawValue
      entry.host = voter.host
      entry.port = Int32(voter.port)
      return entry
    }
    context.reply(response)
  }
}
