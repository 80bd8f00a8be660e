import KafkaClient
import Primitives
import Synchronization
import Wire

/// Writes one record a second through every broker and reads it back, to measure what users experience.
///
/// It sends plain Produce and Fetch requests on open connections, each on its own thread, so a silent broker delays no
/// other. `CanaryCore` makes all decisions; this class has the clock and does the I/O. It works with any Kafka cluster
/// where it may create its topic. Otherwise the results for all brokers are unknown.
public final class Canary: Sendable {
  private let settings: CanarySettings
  private let onTrouble: @Sendable () -> Void
  private let state: Mutex<State>

  private struct State {
    var core: CanaryCore
    var addresses: [Int32: ServerAddress] = [:]
    /// One connection for each lane and broker, so lanes do not wait for each other.
    var connections: [Route: BrokerConnection] = [:]
    var clock: Task<Void, Never>?
  }

  private struct Route: Hashable {
    /// Nil for administration.
    var lane: Int32?
    var broker: Int32

    init(lane: Int32?, broker: Int32) {
      self.lane = lane
      self.broker = broker
    }

    init(_ attempt: CanaryCore.Attempt) { self.init(lane: attempt.lane, broker: attempt.target) }
  }

  /// `onTrouble` is called once when a broker's test events are late, and again only after one has succeeded.
  public init(settings: CanarySettings = CanarySettings(), onTrouble: @escaping @Sendable () -> Void = {}) {
    self.settings = settings
    self.onTrouble = onTrouble
    state = Mutex(State(core: CanaryCore(settings: settings)))
  }

  /// Updates brokers and leaders. Call it with the metadata of each round. Returns at once.
  public func update(_ metadata: ClusterState) {
    state.withLock { state in
      for broker in metadata.brokers {
        guard state.addresses[broker.id] != broker.address else { continue }
        state.addresses[broker.id] = broker.address
        state.connections = state.connections.filter { $0.key.broker != broker.id }
      }
    }
    handle(.metadata(metadata))
  }

  /// Brokers that are `leaving` get no new replicas. Call it before the metadata of the same round.
  func update(leaving: Set<Int32>, hasBalancer: Bool) {
    state.withLock { state in state.connections = state.connections.filter { state.core.lanes[$0.key.lane ?? $0.key.broker] != nil } }
    handle(.nodes(leaving: leaving, hasBalancer: hasBalancer))
  }

  /// The current results. A write without an answer counts with its age. Takes microseconds.
  public func view() -> CanaryView {
    let now = Self.now()
    return state.withLock { $0.core.view(at: now) }
  }

  /// Starts the canary. It writes nothing before the first `update`.
  public func start() {
    let clock = Task.detached { [weak self] in
      while !Task.isCancelled {
        guard let self else { return }
        handle(.tick)
        try? await Task.sleep(for: .milliseconds(50), tolerance: .milliseconds(10))
      }
    }
    state.withLock { state in
      state.clock?.cancel()
      state.clock = clock
    }
  }

  /// Stops the canary. Open requests end with their timeouts.
  public func stop() {
    state.withLock { state in
      state.clock?.cancel()
      state.clock = nil
      state.connections = [:]
    }
  }

  // MARK: - Effects

  private func handle(_ event: CanaryCore.Event) {
    let (now, wall) = (Self.now(), WallClock.milliseconds)
    let effects = state.withLock { state in
      var effects: [CanaryCore.Effect] = []
      state.core.handle(event, at: now, wall: wall, into: &effects)
      for case .abandon(let attempt) in effects { state.connections[Route(attempt)] = nil }
      return effects
    }
    for effect in effects { perform(effect) }
  }

  private func perform(_ effect: CanaryCore.Effect) {
    let timeout = Duration.milliseconds(settings.requestTimeout)
    switch effect {
    case .abandon: break
    case .tell: onTrouble()
    case .write(let attempt):
      Task.detached { [self] in
        let result: Result<Int64, CanaryError>
        do throws(CanaryError) {
          let requests = try await requests(Route(attempt))
          result = .success(
            try await requests.write(
              attempt.token, to: attempt.partition, wall: WallClock.milliseconds, timeout: timeout))
        } catch {
          result = .failure(error)
        }
        if case .failure = result { forget(Route(attempt)) }
        handle(.wrote(attempt, result))
      }
    case .read(let attempt, let offset):
      Task.detached { [self] in
        var failure: CanaryError?
        do throws(CanaryError) {
          let requests = try await requests(Route(attempt))
          try await requests.read(attempt.token, from: attempt.partition, offset: offset, timeout: timeout)
        } catch {
          failure = error
          forget(Route(attempt))
        }
        handle(.read(attempt, failure))
      }
    case .create(let assignments, let via):
      administer(via) { [topic = settings.topic] admin throws(BrokerError) in
        try await admin.createTopic(
          topic, partitions: -1, replicationFactor: -1, assignments: assignments,
          settings: [("retention.ms", "600000"), ("segment.ms", "600000"), ("cleanup.policy", "delete")],
          timeout: .seconds(5))
      }
    case .grow(let count, let assignments, let via):
      administer(via) { [topic = settings.topic] admin throws(BrokerError) in
        try await admin.growTopic(topic, to: Int32(clamping: count), assignments: assignments, timeout: .seconds(5))
      }
    case .pin(let via):
      administer(via) { [self] admin throws(BrokerError) in
        try await admin.alterTopic(settings.topic, settings: [("streamsocial.balance", "false")], timeout: .seconds(5))
        handle(.pinned)
      }
    case .reassign(let replicas, let via):
      var request = AlterPartitionReassignmentsRequest()
      request.topics = [.init()]
      request.topics[0].name = settings.topic
      request.topics[0].partitions = replicas.map { index, brokers in
        var partition = AlterPartitionReassignmentsRequest.ReassignablePartition()
        (partition.partitionIndex, partition.replicas) = (index, brokers)
        return partition
      }
      administer(via) { [request] admin throws(BrokerError) in _ = try await admin.broker.send(request, timeout: .seconds(5)) }
    case .electPreferred(let partitions, let via):
      administer(via) { [topic = settings.topic] admin throws(BrokerError) in
        try await admin.electPreferredLeaders(of: topic, partitions, timeout: .seconds(5))
      }
    }
  }

  /// The next metadata shows whether the request worked. If not, it is sent again.
  private func administer(
    _ broker: Int32, _ work: @escaping @Sendable (Admin) async throws(BrokerError) -> Void
  ) {
    Task.detached { [self] in
      let route = Route(lane: nil, broker: broker)
      guard let requests = try? await requests(route) else { return }
      do throws(BrokerError) { try await work(Admin(requests.connection)) } catch { forget(route) }
      handle(.administered)
    }
  }

  private func requests(_ route: Route) async throws(CanaryError) -> CanaryRequests {
    let (open, address) = state.withLock { ($0.connections[route], $0.addresses[route.broker]) }
    if let open { return CanaryRequests(connection: open, topic: settings.topic) }
    guard let address else { throw CanaryError(description: "address unknown") }
    do throws(BrokerError) {
      let connection = try await BrokerConnection.connect(
        to: address, clientID: "streamsocial-canary", timeout: .seconds(1))
      state.withLock { $0.connections[route] = connection }
      return CanaryRequests(connection: connection, topic: settings.topic)
    } catch {
      throw CanaryError(error)
    }
  }

  /// After an error, the next try uses a new connection.
  private func forget(_ route: Route) { state.withLock { $0.connections[route] = nil } }

  private static func now() -> Instant { Instant(nanoseconds: MonotonicClock.nanoseconds) }
}
