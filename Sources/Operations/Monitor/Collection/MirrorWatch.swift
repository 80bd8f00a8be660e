import KafkaClient
import Wire

/// Asks the brokers about their mirrors.
enum MirrorWatch {
  /// Copies have leader epochs from here on. A cluster without such an epoch is not asked.
  private static let leastEpoch: Int32 = 100_000

  /// Nil if there are none, or if no broker answers.
  static func mirrors(
    _ observation: ClusterObservation, probes: [Int32: BrokerProbe], by deadline: ContinuousClock.Instant
  ) async -> [MirrorView]? {
    guard observation.metadata?.topics.contains(where: { $0.partitions.first?.leaderEpoch ?? 0 >= leastEpoch }) == true
    else { return nil }
    let askedAt = WallClock.milliseconds
    let reports = await withTaskGroup(of: [MirrorReport].self) { group in
      for probe in observation.answers.filter(\.answered).compactMap({ probes[$0.broker] }) {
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
    return reports.isEmpty ? nil : MirrorStatus.all(reports, askedAt: askedAt).map(MirrorView.init)
  }
}
