import KafkaClient

/// Asks the coordinators of share groups for their starts and lags.
///
/// A coordinator must ask other brokers for these, and waits if one is silent. So the questions have connections of
/// their own, and delay no others.
actor ShareWatch {
  /// By group. Those with unknown positions are missing.
  typealias Positions = [String: [SharePosition]]

  private var probes: [Int32: BrokerProbe] = [:]

  func positions(
    in observation: ClusterObservation, by deadline: ContinuousClock.Instant
  ) async -> (found: Positions, failures: [String]) {
    let due = (observation.groups ?? []).filter { $0.isShareGroup && !$0.awaitsTurn }
    let asked = Dictionary(grouping: due) { $0.coordinator ?? -1 }
    probes = probes.filter { asked[$0.key] != nil }
    return await withTaskGroup(of: (Positions, [String]).self) { tasks in
      for (id, groups) in asked {
        guard let address = observation.metadata?.address(of: id) else { continue }
        let probe = probes[id] ?? BrokerProbe(id: id, address: address)
        probes[id] = probe
        tasks.addTask {
          await probe.move(to: address)
          let answer = await probe.bounded(by: deadline) { await $0.sharePositions(groups.map(\.name), by: deadline) }
          return answer ?? ([:], ["share groups of broker \(id): no answer in time"])
        }
      }
      var found = Positions()
      var failures: [String] = []
      for await (positions, failed) in tasks {
        found.merge(positions) { first, _ in first }
        failures += failed
      }
      return (found, failures.sorted())
    }
  }
}

extension BrokerProbe {
  fileprivate func sharePositions(
    _ groups: [String], by deadline: ContinuousClock.Instant
  ) async -> (ShareWatch.Positions, [String]) {
    do throws(BrokerError) {
      let answers = try await ask(within: Self.left(until: deadline)) { connection, left async throws(BrokerError) in
        try await connection.sharePositions(of: groups, timeout: left)
      }
      let failures = answers.compactMap { name, answer -> String? in
        guard case .failure(let error) = answer else { return nil }
        return "share group \(Phrase.clean(name)): \(error.brief)"
      }
      return (answers.compactMapValues { try? $0.get() }, Array(failures.sorted().prefix(3)))
    } catch {
      return ([:], ["share groups of broker \(id): \(error.brief)"])
    }
  }
}

extension ClusterObservation {
  mutating func note(_ answer: (found: ShareWatch.Positions, failures: [String])) {
    failures += answer.failures
    groups = groups?.map { group in
      var group = group
      if let positions = answer.found[group.name] { group.note(positions) }
      return group
    }
  }
}

extension ClusterObservation.Group {
  var isShareGroup: Bool { type == GroupDescription.shareType }

  mutating func note(_ found: [SharePosition]) {
    positions = found.compactMap { one in
      one.start.map {
        Position(topic: one.partition.topic, partition: one.partition.partition.rawValue, committed: $0, lag: one.lag)
      }
    }
    partitionsWithoutStart = found.filter { $0.start == nil }.map {
      .init(topic: $0.partition.topic, partition: $0.partition.partition.rawValue)
    }
  }
}
