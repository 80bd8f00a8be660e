import KafkaClient
import Wire

/// Asks the brokers about their mirrors and their bucket.
enum MirrorWatch {
  /// Copies have leader epochs from here on. Without such an epoch, one broker is asked whether there is a mirror.
  private static let leastEpoch: Int32 = 100_000

  /// Each is nil if there is none, or if no broker answers.
  static func look(
    _ observation: ClusterObservation, probes: [Int32: BrokerProbe], by deadline: ContinuousClock.Instant
  ) async -> (mirrors: [MirrorView]?, bucket: BucketView?) {
    let all = observation.answers.filter(\.answered).compactMap { probes[$0.broker] }
    let hasCopies = observation.metadata?.topics.contains { $0.partitions.first?.leaderEpoch ?? 0 >= leastEpoch }
    let hasNothing = { (response: DescribeLogDirsResponse) in
      response.mirrors?.isEmpty != false && response.bucket == nil
    }
    if hasCopies != true, await responses(of: Array(all.prefix(1)), by: deadline).allSatisfy(hasNothing) {
      return (nil, nil)
    }
    let askedAt = WallClock.milliseconds
    let responses = await responses(of: all, by: deadline)
    let reports = responses.flatMap { $0.mirrors ?? [] }
    let mirrors = reports.isEmpty ? nil : MirrorStatus.all(reports, askedAt: askedAt).map(MirrorView.init)
    let (buckets, asked) = (responses.compactMap(\.bucket), Set(observation.answers.filter(\.answered).map(\.broker)))
    let areLeadersAsked = observation.metadata?.topics.allSatisfy {
      $0.partitions.allSatisfy { asked.contains($0.leader) }
    }
    return (mirrors, BucketView(buckets, areAll: areLeadersAsked == true && buckets.count == asked.count))
  }

  private static func responses(of probes: [BrokerProbe], by deadline: ContinuousClock.Instant) async
    -> [DescribeLogDirsResponse]
  {
    await withTaskGroup(of: [DescribeLogDirsResponse].self) { group in
      for probe in probes {
        group.addTask {
          let response = await probe.bounded(by: deadline) { probe in
            try? await probe.ask(within: BrokerProbe.left(until: deadline)) {
              connection, left async throws(BrokerError) in
              try await connection.send(DescribeLogDirsRequest.forMirrors, timeout: left)
            }
          }
          return (response ?? nil).map { [$0] } ?? []
        }
      }
      return await group.reduce(into: []) { $0 += $1 }
    }
  }
}
