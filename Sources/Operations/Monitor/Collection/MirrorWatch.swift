import KafkaClient
import Redundancy
import Wire

/// Asks the brokers about their mirrors, their bucket, power losses, share groups and their authentication errors.
enum MirrorWatch {
  /// A request's timeout may fire this much before the deadline. A broker without the API fails at once.
  private static let timerSlack = Duration.milliseconds(50)

  /// Adds their answers. The mirrors and the bucket are nil if there are none, or if no broker answers.
  static func complete(
    _ observation: ClusterObservation, probes: [Int32: BrokerProbe], by deadline: ContinuousClock.Instant
  ) async -> ClusterObservation {
    var observation = observation
    let asked = Set(observation.answers.filter(\.answered).map(\.broker))
    let askedAt = WallClock.milliseconds
    let responses = await responses(of: probes.filter { asked.contains($0.key) }, by: deadline)
    observation.isLossUnknown = !asked.isEmpty && responses.isEmpty && .now >= deadline - timerSlack
    let reports = responses.values.flatMap { $0.mirrors ?? [] }
    observation.mirrors = reports.isEmpty ? nil : MirrorStatus.all(reports, askedAt: askedAt).map(MirrorView.init)
    let buckets = responses.filter { $0.value.errorCode == 0 }.mapValues(\.bucket)
    let areLeadersAsked = observation.metadata?.topics.allSatisfy {
      $0.partitions.allSatisfy { asked.contains($0.leader) }
    }
    observation.bucket = BucketView(buckets, areAll: areLeadersAsked == true && buckets.count == asked.count)
    if observation.bucket == nil, responses.values.contains(where: \.isBucketMissing) { observation.bucket = .missing }
    observation.power = responses.compactMapValues(\.power)
    let shares = responses.compactMapValues(\.shares)
    observation.shares = !asked.isEmpty && shares.count == asked.count ? shares : nil
    observation.loginTroubles = responses.compactMapValues(\.authenticationError)
    observation.storage = responses.compactMapValues(\.storage)
    return observation
  }

  private static func responses(of probes: [Int32: BrokerProbe], by deadline: ContinuousClock.Instant) async
    -> [Int32: DescribeLogDirsResponse]
  {
    await withTaskGroup(of: (Int32, DescribeLogDirsResponse?).self) { group in
      for (broker, probe) in probes {
        group.addTask {
          let response = await probe.bounded(by: deadline) { probe in
            try? await probe.ask(within: BrokerProbe.left(until: deadline)) {
              connection, left async throws(BrokerError) in
              try await connection.send(DescribeLogDirsRequest.forMirrors, timeout: left)
            }
          }
          return (broker, response ?? nil)
        }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
  }
}
