import Primitives
import Synchronization

/// Holds back a consumer's end-of-partition events until ListOffsets confirms them.
///
/// A new leader's high watermark can be below acknowledged records. Fetch reports it all the same, but ListOffsets
/// fails until it has caught up (KIP-207).
final class PartitionEnds: Sendable {
  private struct State {
    /// The unconfirmed end offsets from Fetch.
    var fetched: [TopicPartition: Int64] = [:]
    /// The lowest answers to ListOffsets, so that neither new records nor a truncation put an end out of reach.
    var listed: [TopicPartition: Int64] = [:]
    var events: [Consumer.Event] = []
    var isQuerying: Bool = false

    mutating func confirm(_ place: TopicPartition) {
      guard let offset = fetched[place], let end = listed[place], offset >= end else { return }
      fetched[place] = nil
      events.append(.end(topic: place.topic, partition: place.partition.rawValue))
    }
  }

  private let bootstrapServers: String
  private let security: ClientSecurity
  private let state = Mutex(State())
  /// Spares the consumer a lock for each record.
  private let needsPoll = Atomic(false)

  init(bootstrapServers: String, security: ClientSecurity) {
    self.bootstrapServers = bootstrapServers
    self.security = security
  }

  func add(_ place: TopicPartition, fetchedEnd: Int64) {
    update {
      $0.fetched[place] = fetchedEnd
      $0.confirm(place)
    }
  }

  /// Returns a confirmed end or an error. Starts a query in the background if an end is unconfirmed.
  func poll(assignment: () -> [TopicPartition]) -> Consumer.Event? {
    guard needsPoll.load(ordering: .relaxed) else { return nil }
    if let event = update({ $0.events.popLast() }) { return event }
    let places = Set(assignment())
    update {
      $0.fetched = $0.fetched.filter { places.contains($0.key) }
      $0.isQuerying = true
    }
    Task { await query(places.sorted()) }
    return nil
  }

  private func query(_ places: [TopicPartition]) async {
    let ends = (try? await listEnds(of: places)) ?? [:]
    update { state in
      state.listed.merge(ends, uniquingKeysWith: min)
      for place in places { state.confirm(place) }
      if let place = places.first(where: { state.listed[$0] == nil }) {
        let code = Int32(ErrorCode.offsetNotAvailable.rawValue)
        state.events.append(.trouble(ClientError(code: code, "the end offset of \(place) is not available")))
      }
    }
    try? await Task.sleep(for: .milliseconds(500))
    update { $0.isQuerying = false }
  }

  private func listEnds(of places: [TopicPartition]) async throws(BrokerError) -> [TopicPartition: Int64] {
    let admin = try await Admin.connect(to: bootstrapServers, security: security)
    let rows = try await admin.askLeaders(of: places, timeout: .seconds(15)) { leader, led async throws(BrokerError) in
      try await leader.offsets(of: led, at: .latest, isolation: .readCommitted, timeout: .seconds(15))
    }.rows
    var ends: [TopicPartition: Int64] = [:]
    for row in rows where row.error == nil { ends[TopicPartition(row.topic, PartitionID(row.partition))] = row.offset }
    return ends
  }

  private func update<Value: Sendable>(_ change: (inout State) -> Value) -> Value {
    state.withLock { state in
      let value = change(&state)
      let needsQuery = !state.fetched.isEmpty && !state.isQuerying
      needsPoll.store(needsQuery || !state.events.isEmpty, ordering: .relaxed)
      return value
    }
  }
}
