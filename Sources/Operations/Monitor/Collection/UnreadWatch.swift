import KafkaClient

/// Fetches the oldest unread records of all groups, as `UnreadRecords` plans it.
///
/// An old record may have to come from the bucket. So the fetches have connections of their own, and may outlast their
/// round.
actor UnreadWatch {
  private static let timeout = Duration.seconds(5)

  private var records = UnreadRecords()
  private var probes: [Int32: BrokerProbe] = [:]
  /// The leaders that are being read.
  private var busy: Set<Int32> = []

  /// Completes an observation that has the groups' positions. `now` returns milliseconds since 1970.
  func complete(
    _ observation: ClusterObservation, now: @escaping @Sendable () -> Int64, by deadline: ContinuousClock.Instant
  ) async -> ClusterObservation {
    probes = probes.filter { observation.metadata?.address(of: $0.key) != nil }
    var passes: [Task<Void, Never>] = []
    for (leader, requests) in records.plan(observation, at: now()) {
      guard let address = observation.metadata?.address(of: leader), busy.insert(leader).inserted else { continue }
      passes.append(Task { await read(requests, from: leader, at: address, now: now) })
    }
    if !passes.isEmpty {
      _ = await race(until: deadline) { [passes] () -> Bool in
        for pass in passes { await pass.value }
        return true
      }
    }
    return records.completing(observation)
  }

  private func read(
    _ requests: [UnreadRecords.Request], from leader: Int32, at address: ServerAddress, now: @Sendable () -> Int64
  ) async {
    defer { busy.remove(leader) }
    let probe = probes[leader] ?? BrokerProbe(id: leader, address: address)
    probes[leader] = probe
    await probe.move(to: address)
    for request in requests where records.allows(request, at: now()) {
      let answer = await probe.findUnread(request, timeout: Self.timeout)
      records.note(answer, to: request, at: now())
      if case .failure = answer { return }
    }
  }
}

extension BrokerProbe {
  fileprivate func findUnread(
    _ request: UnreadRecords.Request, timeout: Duration
  ) async -> Result<UnreadSearch, BrokerError> {
    do throws(BrokerError) {
      let search = try await ask(within: timeout) { connection, left async throws(BrokerError) in
        try await connection.findUnread(in: request.topic, from: request.reads.mapValues(\.from), timeout: left)
      }
      return .success(search)
    } catch {
      return .failure(error)
    }
  }
}
