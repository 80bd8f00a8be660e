import Primitives

extension GroupDescription.Position {
  var place: TopicPartition { TopicPartition(topic, PartitionID(partition)) }

  /// Nil if the leader did not answer, or if a share group's coordinator does not know the lag.
  package var backlog: Backlog? {
    guard let end, share == nil || share?.lag != nil else { return nil }
    return Backlog(committed: committed, start: start, end: end, unread: unread, unfinished: share?.lag)
  }

  /// Nil if the share group has not begun in the partition.
  init?(_ share: SharePosition) {
    guard let start = share.start else { return nil }
    self.init(
      topic: share.partition.topic, partition: share.partition.partition.rawValue, committed: start, share: share)
  }
}

extension Admin {
  package typealias Positions = [GroupDescription.Position]

  private static let groupsPerRequest = 500

  /// The positions of many groups with their lags, by name. Groups whose positions are unknown are missing.
  package func positions(of groups: [GroupListing], timeout: Duration) async -> [String: Positions] {
    guard !groups.isEmpty, let state = try? await broker.clusterState(ofTopics: [], timeout: timeout) else {
      return [:]
    }
    var found: [String: Positions] = [:]
    for (id, coordinated) in Dictionary(grouping: groups, by: \.coordinator) {
      guard let address = state.address(of: id), let coordinator = try? await broker.connect(to: address) else {
        continue
      }
      for first in stride(from: 0, to: coordinated.count, by: Self.groupsPerRequest) {
        let some = Array(coordinated[first...].prefix(Self.groupsPerRequest))
        found.merge(await Self.positions(of: some, at: coordinator, timeout: timeout)) { $1 }
      }
    }
    let all = found.flatMap { name, positions in positions.map { (name: name, position: $0) } }
    guard let measured = try? await measure(all.map(\.position), timeout: timeout) else { return found }
    var result = found.mapValues { _ in Positions() }
    for (entry, position) in zip(all, measured) { result[entry.name]?.append(position) }
    return result
  }

  private static func positions(
    of groups: [GroupListing], at coordinator: BrokerConnection, timeout: Duration
  ) async -> [String: Positions] {
    var found: [String: Positions] = [:]
    let consumers = groups.filter { $0.type.lowercased() != GroupDescription.shareType }.map(\.id)
    if !consumers.isEmpty, let answers = try? await coordinator.committedOffsets(of: consumers, timeout: timeout) {
      for answer in answers where answer.error == nil {
        found[answer.group] = answer.offsets.map {
          GroupDescription.Position(topic: $0.topic, partition: $0.partition, committed: $0.offset)
        }
      }
    }
    let shares = groups.filter { $0.type.lowercased() == GroupDescription.shareType }.map(\.id)
    if !shares.isEmpty, let answers = try? await coordinator.sharePositions(of: shares, timeout: timeout) {
      for (name, answer) in answers {
        guard let all = try? answer.get(), all.allSatisfy({ $0.start != nil }) else { continue }
        found[name] = all.compactMap { GroupDescription.Position($0) }
      }
    }
    return found
  }

  /// Adds what the partitions' leaders know. If one does not answer, or reading is not allowed, that stays unknown.
  func measure(_ positions: Positions, timeout: Duration) async throws(BrokerError) -> Positions {
    var positions = positions
    let ends = try await offsets(of: Array(Set(positions.map(\.place))), at: .latest, timeout: timeout)
    for index in positions.indices { positions[index].end = ends[positions[index].place] }

    let behind = Set(positions.filter { $0.committed < $0.end ?? 0 }.map(\.place))
    let starts = try? await offsets(of: Array(behind), at: .earliest, timeout: timeout)
    var wanted: [TopicPartition: Set<Int64>] = [:]
    for index in positions.indices {
      positions[index].start = starts?[positions[index].place]
      guard let backlog = positions[index].backlog, backlog.lag > 0 else { continue }
      wanted[positions[index].place, default: []].insert(backlog.next)
    }

    // Records in an unreachable bucket must not use up the caller's time.
    let records = await unreadRecords(from: wanted.mapValues { $0.sorted() }, timeout: timeout / 3)
    for index in positions.indices {
      guard let next = positions[index].backlog?.next else { continue }
      positions[index].unread = records[positions[index].place]?[next]
    }
    return positions
  }

  /// The first record from each of these offsets on, by partition and offset.
  private func unreadRecords(
    from wanted: [TopicPartition: [Int64]], timeout: Duration
  ) async -> [TopicPartition: [Int64: UnreadRecord]] {
    typealias Row = (place: TopicPartition, from: Int64, record: UnreadRecord?, error: ErrorCode?)
    let deadline = ContinuousClock.now + timeout
    let answers = try? await askCurrentLeaders(of: Array(wanted.keys), timeout: timeout) {
      leader, led async throws(BrokerError) -> [Row] in
      var rows: [Row] = []
      for (topic, partitions) in led {
        // A request has room for one offset of each partition.
        var requests: [[Int32: Int64]] = []
        for partition in partitions {
          for (index, offset) in (wanted[TopicPartition(topic, PartitionID(partition))] ?? []).enumerated() {
            if index == requests.count { requests.append([:]) }
            requests[index][partition] = offset
          }
        }
        for offsets in requests {
          guard let search = try? await leader.findUnread(in: topic, from: offsets, timeout: deadline - .now) else {
            return rows
          }
          for (partition, from) in offsets {
            let place = TopicPartition(topic, PartitionID(partition))
            rows.append((place, from, search.found[partition], search.errors[partition]))
          }
        }
      }
      return rows
    } status: {
      ($0.place, $0.error)
    }
    var result: [TopicPartition: [Int64: UnreadRecord]] = [:]
    for row in answers?.rows ?? [] { result[row.place, default: [:]][row.from] = row.record }
    return result
  }
}
