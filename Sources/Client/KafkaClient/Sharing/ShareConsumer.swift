import Primitives

/// A worker of a share group (KIP-932). Any number of workers can read the same partition, and each record is locked
/// for one of them until it is acknowledged.
///
///     let worker = try await ShareConsumer.join("mailers", topics: ["mails"], bootstrapServers: "127.0.0.1:9092")
///     while let job = try await worker.next() {
///       print(job.record.text)
///       try await worker.acknowledge([job], as: .accept)
///     }
///
/// It fetches nothing ahead, so it locks only the records that you ask for. Several tasks can share one worker. Apache
/// Kafka must be 4.2 or newer.
public actor ShareConsumer {
  /// How the group came to its place in each topic.
  package nonisolated let beginnings: [String: ShareBeginning]
  package nonisolated let failedJobs: FailedJobs
  private let membership: ShareMembership
  private let heartbeats: Task<Void, Never>
  private let onTrouble: @Sendable (BrokerError) -> Void
  private var leaders: ShareLeaders
  private var sessions: [Int32: ShareSession] = [:]
  /// The leader that was asked last.
  private var lastAsked: Int32 = -1
  private var isFinished = false

  /// How long an idle worker waits at one leader. It asks them in turn, because each of them might lock all that it
  /// asks for.
  private static let poll = Duration.milliseconds(100)

  /// Joins the group, and creates it if it is new. A new group reads only committed records, retries with exponential
  /// backoff and gets a dead-letter topic, unless its own settings say otherwise. Throws if it cannot be made so.
  ///
  /// - Parameters:
  ///   - start: where the group begins in a topic that it has never read. By default, the group's
  ///     `share.auto.offset.reset` decides, or else it is `earliest`. Throws if the group cannot start as requested.
  ///   - deadLetters: false creates no dead-letter topic, so a new group drops the records that fail. Apache Kafka 4.3
  ///     needs this.
  ///   - timeout: how long to wait for the topics, their leaders and the group's coordinator.
  ///   - onTrouble: receives errors after which the worker continues by itself, for example if a leader has died.
  public static func join(
    _ group: String, topics: [String], bootstrapServers: String, from start: Consumer.Start? = nil,
    deadLetters: Bool = true, clientID: String = "streamsocial-worker", timeout: Duration = .seconds(30),
    security: ClientSecurity = .ofThisProcess, onTrouble: @escaping @Sendable (BrokerError) -> Void = { _ in }
  ) async throws(BrokerError) -> ShareConsumer {
    let membership = ShareMembership(group, topics, servers: bootstrapServers, clientID: clientID, security)
    let joined = try await membership.join(from: start, wantsDeadLetters: deadLetters, by: .now + timeout)
    return ShareConsumer(membership, joined.beginnings, joined.failedJobs, onTrouble)
  }

  private init(
    _ membership: ShareMembership, _ beginnings: [String: ShareBeginning], _ failedJobs: FailedJobs,
    _ onTrouble: @escaping @Sendable (BrokerError) -> Void
  ) {
    self.membership = membership
    self.beginnings = beginnings
    self.failedJobs = failedJobs
    self.onTrouble = onTrouble
    leaders = ShareLeaders()
    heartbeats = Task { await membership.stay(onTrouble) }
  }

  deinit { heartbeats.cancel() }

  /// Waits for one record, and locks it. Nil if the worker is finished or the task is cancelled.
  public func next() async throws(BrokerError) -> LockedRecord? { try await take(atMost: 1).first }

  /// Waits for records, and locks up to `limit` of them. Returns none after `timeout`, or if the worker is finished or
  /// the task is cancelled. Throws permanent errors, for example if a right is missing or a batch is damaged.
  public func take(atMost limit: Int, timeout: Duration? = nil) async throws(BrokerError) -> [LockedRecord] {
    guard limit > 0 else { throw .refused(code: .invalidRequest, message: "take at least 1 record, not \(limit)") }
    let deadline = timeout.map { ContinuousClock.now + $0 }
    // The first round does not wait, so that an idle leader does not delay the records of the others.
    var wait = Duration.zero
    while !isFinished, !Task.isCancelled {
      let roundEnds = ContinuousClock.now + wait
      var hasSkipped = false
      for route in try await routes() where !isFinished && !Task.isCancelled {
        let delivery = try await fetch(route, limit: limit, wait: wait)
        if !delivery.records.isEmpty { return isFinished ? [] : delivery.records }
        hasSkipped = hasSkipped || delivery.hasGaps
      }
      if let deadline, .now >= deadline { break }
      if !hasSkipped { try? await Task.sleep(until: roundEnds) }
      wait = hasSkipped ? .zero : Self.poll
    }
    return []
  }

  /// Tells the leaders what became of these records. Returns when they have confirmed all of it.
  public nonisolated func acknowledge(
    _ records: [LockedRecord], as verdict: Acknowledgement
  ) async throws(AcknowledgementError) {
    var failure: AcknowledgementError?
    for held in Dictionary(grouping: records, by: { ObjectIdentifier($0.session) }).values {
      let errors = await held[0].session.acknowledge(held, as: verdict)
      for record in held {
        guard let cause = errors[record.partition] else { continue }
        failure = failure ?? AcknowledgementError(records: [], cause: cause)
        failure?.records.append(record)
      }
    }
    if let failure { throw failure }
  }

  /// Releases records that the worker failed to process through no fault of theirs. The attempt does not count for
  /// those that are refundable. Returns false if a request fails; then the end of the session releases the records.
  package nonisolated func refund(_ records: [LockedRecord]) async -> Bool {
    var isConfirmed = true
    for held in Dictionary(grouping: records, by: { ObjectIdentifier($0.session) }).values {
      let errors = await held[0].session.acknowledge(held, as: .release, isRefund: true)
      if !errors.isEmpty { isConfirmed = false }
    }
    return isConfirmed
  }

  /// Runs `work`, and renews the records' locks until it ends. A renewal that fails goes to `onTrouble`.
  public nonisolated(nonsending) func renewing<Value, Failure>(
    _ records: [LockedRecord], during work: nonisolated(nonsending) () async throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    let renewals = Task { await self.renew(records) }
    defer { renewals.cancel() }
    return try await work()
  }

  /// Releases the records that it holds, and leaves the group.
  public func finish() async {
    guard !isFinished else { return }
    isFinished = true
    heartbeats.cancel()
    // A task of its own, because the caller's may be cancelled.
    await Task { [sessions, heartbeats, membership] in
      await withTaskGroup { group in
        for session in sessions.values { group.addTask { await session.close() } }
      }
      await heartbeats.value
      await membership.leave()
    }.value
  }

  /// Renews the locks until the task is cancelled.
  package func renew(_ records: [LockedRecord]) async {
    guard let duration = records.map(\.lockDuration).min() else { return }
    var due = (records.map(\.lockedAt).min() ?? .now) + duration / 3
    while (try? await Task.sleep(until: due)) != nil {
      due = .now + duration / 3
      do { try await acknowledge(records, as: .renew) } catch {
        // If the work has ended meanwhile, its own acknowledgement may have come first.
        if !Task.isCancelled { onTrouble(error.cause) }
      }
    }
  }

  /// The leaders of the assigned partitions. The one that was asked last comes last, so that each gets its turn.
  private func routes() async throws(BrokerError) -> [ShareLeaders.Route] {
    let assigned = try await membership.assignment()
    if leaders.beginsSearch(for: assigned) {
      do throws(BrokerError) {
        let state = try await membership.clusterState()
        leaders.learn(state)
        for topic in state.topics {
          if let code = topic.error { throw .refused(code: code, message: topic.name) }
        }
      } catch {
        try note(error)
      }
    }
    let routes = leaders.routes(to: assigned)
    return routes.filter { $0.leader.id > lastAsked } + routes.filter { $0.leader.id <= lastAsked }
  }

  private func fetch(
    _ route: ShareLeaders.Route, limit: Int, wait: Duration
  ) async throws(BrokerError) -> ShareDelivery {
    let leader = route.leader
    let session = sessions[leader.id].flatMap { $0.broker == leader ? $0 : nil } ?? ShareSession(at: leader, membership)
    sessions[leader.id] = session
    lastAsked = leader.id
    switch await session.fetch(route.partitions, limit: limit, wait: wait) {
    case .success(let delivery):
      // The error comes again with the next request, and the records must not wait for their locks to end.
      if let failure = delivery.failure, delivery.records.isEmpty || !failure.endsWork { try note(failure) }
      return delivery
    case .failure(let error):
      leaders.forget(leader.id)
      try note(error)
      return ShareDelivery()
    }
  }

  private func note(_ error: BrokerError) throws(BrokerError) {
    guard !error.endsWork else { throw error }
    leaders.doubt()
    if error != .cancelled { onTrouble(error) }
  }
}

extension BrokerError {
  /// Whether a worker cannot go on. Leaders pass on many errors of their share coordinators that Kafka does not call
  /// retriable, so this lists the permanent ones.
  var endsWork: Bool {
    switch self {
    case .malformed, .unsupported: true
    case .refused(let code, _):
      [
        .topicAuthorizationFailed, .groupAuthorizationFailed, .saslAuthenticationFailed, .unsupportedVersion,
        .invalidRequest,
      ].contains(code)
    case .connectionRefused, .unreachable, .disconnected, .timedOut, .cancelled: false
    }
  }
}
