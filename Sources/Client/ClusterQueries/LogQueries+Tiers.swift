import Primitives
import Wire

extension LogQueries {
  /// The replicas of the topics in the metadata whose oldest records are only in a bucket. Every replica must answer.
  package func replicasWithOffloadedRecords() throws -> [(place: TopicPartition, broker: Int32)] {
    let addresses = Dictionary(
      uniqueKeysWithValues: zip(cluster.metadata.brokers.keys.sorted(), cluster.metadata.addresses))
    var found: [(place: TopicPartition, broker: Int32)] = []
    for place in cluster.metadata.allPartitions {
      for broker in cluster.metadata[place]?.replicaNodes ?? [] {
        guard let address = addresses[broker] else {
          throw QueryError(.passing, "broker \(broker), which has \(place), does not run")
        }
        // In this order, retention between the two questions does not look like a gap.
        let localStart = try start(of: place, isLocal: true, at: address)
        if try start(of: place, isLocal: false, at: address) < localStart { found.append((place, broker)) }
      }
    }
    return found
  }

  private func start(of place: TopicPartition, isLocal: Bool, at address: String) throws -> Int64 {
    let request = ListOffsetsRequest([(place.topic, [(place, -1)])], at: isLocal ? -4 : -2, replica: -2)
    let problem = "\(address) does not tell where \(place) begins"
    guard let answer = try cluster.ask(request, at: address, versions: 8...8).topics.first?.partitions.first else {
      throw QueryError(.refused, problem)
    }
    try QueryError.check(answer.errorCode, problem)
    return answer.offset
  }
}
