import Primitives
import Wire

/// Asks every broker about its own share of the mirrors, the bucket and the disks.
package struct ReportQueries {
  let cluster: ClusterAccess

  /// Older versions of the request cannot carry the question.
  private func askForReports() -> [Result<DescribeLogDirsResponse, QueryError>] {
    cluster.sendToAll(DescribeLogDirsRequest.forMirrors, versions: 2...Int16.max)
  }

  /// The status of each mirror, without the shares of silent brokers. Nil for Apache Kafka, and if a broker is older
  /// than mirrors.
  package func mirrors(at now: Int64) throws -> [MirrorStatus]? {
    var reports: [[MirrorReport]] = []
    var failure = QueryError(.passing, "no broker answers")
    for result in askForReports() {
      switch result {
      case .failure(let error):
        if error.kind == .unsupported { return nil }
        failure = error
      case .success(let response):
        if response.errorCode == ErrorCode.unsupportedVersion.rawValue { return nil }
        try QueryError.check(response.errorCode, "the principal needs Describe on the cluster", message: "")
        guard let mirrors = response.mirrors else { return nil }
        reports.append(mirrors)
      }
    }
    guard !reports.isEmpty else { throw failure }
    return MirrorStatus.all(reports.flatMap(\.self), askedAt: now)
  }

  /// The reports of the brokers that have a bucket. Nil if a living broker does not answer.
  package func buckets() -> [BucketReport]? {
    var reports: [BucketReport] = []
    for result in askForReports() {
      switch result {
      case .success(let response): if let report = response.bucket { reports.append(report) }
      case .failure(let error): if error.kind != .unsupported { return nil }
      }
    }
    return reports
  }

  /// The folders, on disks and in the bucket, in which the running brokers keep records of these topics outside of
  /// their logs. Apache Kafka names none.
  package func placesSetAside(of topics: [String]) throws -> [(broker: Int32, path: String)] {
    var request = DescribeLogDirsRequest.forMirrors
    request.topics = topics.map { name in
      var topic = DescribeLogDirsRequest.DescribableLogDirTopic()
      topic.topic = name
      return topic
    }
    let answers = cluster.sendToAll(request, versions: 2...Int16.max)
    var places: [(broker: Int32, path: String)] = []
    for (broker, answer) in zip(cluster.metadata.brokers.keys.sorted(), answers) {
      if case .failure(let error) = answer, error.kind == .unsupported { continue }
      for result in try answer.get().results {
        guard result.errorCode == 0 else { throw QueryError(.passing, "broker \(broker) cannot list its directory") }
        // The request names no partition, so neither does a broker that does not know the question.
        if result.topics.contains(where: { !$0.partitions.isEmpty }) { places.append((broker, result.logDir)) }
      }
    }
    return places
  }

  /// The bytes of each partition in the metadata, on each broker that answers.
  package func replicaSizes() -> [TopicPartition: [Int32: Int64]] {
    var request = DescribeLogDirsRequest()
    request.topics = cluster.metadata.topics.sorted { $0.key < $1.key }.map { name, described in
      var topic = DescribeLogDirsRequest.DescribableLogDirTopic()
      topic.topic = name
      topic.partitions = described.partitions.map(\.partitionIndex)
      return topic
    }
    var sizes: [TopicPartition: [Int32: Int64]] = [:]
    for (broker, result) in zip(cluster.metadata.brokers.keys.sorted(), cluster.sendToAll(request)) {
      guard case .success(let response) = result else { continue }
      for topic in response.results.flatMap(\.topics) {
        for row in topic.partitions where !row.isFutureKey {
          sizes[TopicPartition(topic.name, PartitionID(row.partitionIndex)), default: [:]][broker] = row.partitionSize
        }
      }
    }
    return sizes
  }

  /// The bytes of each partition in the metadata on its leader, if that answers.
  package func leaderSizes() -> [TopicPartition: Int64] {
    var sizes: [TopicPartition: Int64] = [:]
    for (place, replicas) in replicaSizes() { sizes[place] = cluster.metadata[place].flatMap { replicas[$0.leaderId] } }
    return sizes
  }
}
