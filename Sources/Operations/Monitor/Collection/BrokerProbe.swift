import KafkaClient
import Synchronization
import Wire

/// Keeps a connection to one broker over all rounds, and reconnects after errors.
actor BrokerProbe {
  nonisolated let id: Int32
  private(set) var address: ServerAddress
  private var connection: BrokerConnection?
  private var connectedAt = ContinuousClock.now
  /// A request is open. It may be from an earlier round whose deadline has passed (for example a slow DNS look-up).
  private var isBusy = false
  /// Requests that wait for their turn.
  private var waiting: [CheckedContinuation<Void, Never>] = []
  /// The time of the last answer.
  private(set) var answeredAt: ContinuousClock.Instant?
  /// The broker has closed the connection since the last round. Reported once.
  private var wasCutOff = false
  var rotation = GroupRotation()

  /// `id` is −1 for a bootstrap server whose id is unknown.
  init(id: Int32, address: ServerAddress) {
    self.id = id
    self.address = address
  }

  func move(to address: ServerAddress) {
    guard address != self.address else { return }
    self.address = address
    connection = nil
  }

  /// Asks the broker. Closes the connection after an error that leaves it in an unclear state. `question` gets the
  /// remaining time.
  ///
  /// If the old connection is closed, it reconnects once. This shows within the same second whether the broker has
  /// restarted (it answers) or is down (it refuses).
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  func ask<Answer>(
    within timeout: Duration, _ question: (BrokerConnection, Duration) async throws(BrokerError) -> Answer
  ) async throws(BrokerError) -> Answer {
    let deadline = ContinuousClock.now + timeout
    let wasKept = connection != nil
    do throws(BrokerError) {
      return try await attempt(by: deadline, question)
    } catch {
      guard wasKept, case .disconnected = error else { throw error }
      wasCutOff = true
      return try await attempt(by: deadline, question)
    }
  }

  /// The same for a single request.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  func send<Request: RequestMessage>(
    _ request: Request, upTo newest: Int16 = .max, timeout: Duration
  ) async throws(BrokerError) -> Request.Response {
    try await ask(within: timeout) { connection, left async throws(BrokerError) in
      try await connection.send(request, upTo: newest, timeout: left)
    }
  }

  private func attempt<Answer>(
    by deadline: ContinuousClock.Instant, _ question: (BrokerConnection, Duration) async throws(BrokerError) -> Answer
  ) async throws(BrokerError) -> Answer {
    do throws(BrokerError) {
      let answer = try await question(try await opened(by: deadline), Self.left(until: deadline))
      answeredAt = .now
      return answer
    } catch {
      switch error {
      case .unsupported, .refused: break
      case .connectionRefused, .unreachable, .disconnected, .timedOut, .malformed, .cancelled: connection = nil
      }
      throw error
    }
  }

  private func opened(by deadline: ContinuousClock.Instant) async throws(BrokerError) -> BrokerConnection {
    if let connection { return connection }
    let opened = try await BrokerConnection.connect(
      to: address, clientID: "streamsocial-monitor", timeout: Self.left(until: deadline))
    connection = opened
    connectedAt = .now
    return opened
  }

  /// When the broker's certificate expires. Only a new connection shows a renewed one, so it connects once a minute.
  func certificateExpiry(by deadline: ContinuousClock.Instant) async -> Int64? {
    guard let old = connection, old.certificateExpiresAt != nil else { return nil }
    if ContinuousClock.now - connectedAt > .seconds(60) {
      (connection, connectedAt) = (nil, .now)
      if (try? await opened(by: deadline)) == nil, old.address == address { connection = old }
    }
    return connection?.certificateExpiresAt
  }

  static func left(until deadline: ContinuousClock.Instant) -> Duration {
    max(.milliseconds(1), deadline - ContinuousClock.now)
  }

  /// Whether the broker's process has ended since the last call, even if a new one already answers.
  func tellCutOff() -> Bool {
    defer { wasCutOff = false }
    return wasCutOff
  }

  // MARK: - Deadlines

  /// Runs one piece of work at a time, in order. Returns nil if it is not done by the deadline. The work then
  /// continues, and its result is ignored. So nothing that hangs can delay the caller.
  @inline(never) @_semantics("optimize.sil.specialize.generic.never")
  nonisolated func bounded<Answer: Sendable>(
    by deadline: ContinuousClock.Instant, _ work: @escaping @Sendable (isolated BrokerProbe) async -> Answer
  ) async -> Answer? {
    await race(until: deadline) { () -> Answer? in
      await self.begin()
      // The deadline has passed, so nobody waits for this result.
      let answer = ContinuousClock.now < deadline ? await work(self) : nil
      await self.end()
      return answer
    } ?? nil
  }

  private func begin() async {
    while isBusy { await withCheckedContinuation { waiting.append($0) } }
    isBusy = true
  }

  private func end() {
    isBusy = false
    if !waiting.isEmpty { waiting.removeFirst().resume() }
  }
}

/// The result of some work. Nil if there is none shortly after the deadline. The work then continues, and its result is
/// ignored.
func race<Answer: Sendable>(
  until deadline: ContinuousClock.Instant, _ work: @escaping @Sendable () async -> Answer
) async -> Answer? {
  let waiting = Mutex<CheckedContinuation<Answer?, Never>?>(nil)
  return await withCheckedContinuation { continuation in
    waiting.withLock { $0 = continuation }
    let finish: @Sendable (Answer?) -> Void = { answer in
      let first = waiting.withLock { waiting in
        defer { waiting = nil }
        return waiting
      }
      first?.resume(returning: answer)
    }
    let timer = Task {
      try? await Task.sleep(until: deadline + .milliseconds(20), clock: .continuous)
      finish(nil)
    }
    Task {
      finish(await work())
      timer.cancel()
    }
  }
}
