import KafkaClient
import Wire

/// Asks the brokers about their mirrors.
enum MirrorWatch {
  /// Copies have leader epochs from here on. Without such an epoch, one broker is asked whether there is a mirror.
  private static let leastEpoch: Int32 = 100_000

  /// Nil if there are none, or if no broker answers.
  static func mirrors(
    _ observation: ClusterObservation, probes: [Int32: BrokerProbe], by deadline: ContinuousClock.Instant
  ) async -> [MirrorView]? {
    let all = observation.answers.filter(\.answered).compactMap { probes[$0.broker] }
    let hasCopies = observation.metadata?.topics.contains { $0.partitions.first?.leaderEpoch ?? 0 >= leastEpoch }
    if hasCopies != true, await reports(of: Array(all.prefix(1)), by: deadline).isEmpty { return nil }
    let askedAt = WallClock.milliseconds
    let reports = await reports(of: all, by: deadline)
    return reports.isEmpty ? nil : MirrorStatus.all(reports, askedAt: askedAt).map(MirrorView.init)
  }

  private static func reports(of probes: [BrokerProbe], by deadline: ContinuousClock.Instant) async -> [MirrorReport] {
    await withTaskGroup(of: [MirrorReport].self) { group in
      for probe in probes {
        group.addTask {
          let response = await probe.bounded(by: deadline) { probe in
            try? await probe.ask(within: BrokerProbe.left(until: deadline)) {
              connection, left async throws(BrokerError) in
              try await connection.send(DescribeLogDirsRequest.forMirrors, timeout: left)
            }
          }
          return (response ?? nil)?.mirrors ?? []
        }
      }
      return await group.reduce(into: []) { $0 += $1 }
    }
  }
}
