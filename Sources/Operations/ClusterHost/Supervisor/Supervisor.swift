import Synchronization

/// Runs a cluster, the platform, or both on this machine until a signal or `down` at a control socket stops them.
public final class Supervisor: Sendable {
  public enum RestartPolicy: String, Sendable, CaseIterable {
    case always
    case never
  }

  /// A service, and a handler that is called when it is ready or has failed.
  public struct Step: Sendable {
    let service: any LocalService
    let told: @Sendable (ClusterError?) async -> Void

    public init(_ service: any LocalService, told: @escaping @Sendable (ClusterError?) async -> Void) {
      self.service = service
      self.told = told
    }
  }

  private struct State {
    var servers: [(service: any LocalService, server: ControlServer)] = []
    /// The answer to `wait`. Nil while a service is starting.
    var outcome: String?
    var hasFinished = false
  }

  private let steps: [Step]
  private let say: @Sendable (String) -> Void
  private let state = Mutex(State())
  private let stopRequests: AsyncStream<Void>
  private let requestStop: AsyncStream<Void>.Continuation

  /// The services start one after the other, and stop in the reverse order.
  public init(_ steps: [Step], say: @escaping @Sendable (String) -> Void) {
    self.steps = steps
    self.say = say
    (stopRequests, requestStop) = AsyncStream.makeStream(of: Void.self)
  }

  /// Runs all services, and returns after they were stopped. If the first service fails, nothing runs. If another one
  /// fails, this is reported and the others continue.
  public func run() async throws(ClusterError) {
    Signals.onTermination { [requestStop] in requestStop.yield() }
    let starting = Task { await start() }
    // A signal during the start must not leave processes behind.
    let stopping = Task {
      for await _ in stopRequests { break }
      starting.cancel()
    }
    let watching = Task { await stopIfDirectoryIsGone() }
    let failure = await starting.value
    if failure == nil {
      await stopping.value
      say("shutting down")
    }
    for (service, server) in state.withLock({ $0.servers }).reversed() {
      await service.stop()
      // The socket and the process id at the old path may belong to another supervisor by now.
      guard service.directoryError == nil else { continue }
      server.close()
      service.directory.withdraw()
    }
    state.withLock { $0.hasFinished = true }
    watching.cancel()
    if let failure = await watching.value ?? failure { throw failure }
  }

  private func stopIfDirectoryIsGone() async -> ClusterError? {
    while (try? await Task.sleep(for: .milliseconds(100))) != nil {
      let services = steps.prefix(1).map(\.service) + state.withLock { $0.servers.dropFirst().map(\.service) }
      guard let error = services.compactMap(\.directoryError).first else { continue }
      requestStop.yield()
      return error
    }
    return nil
  }

  private func start() async -> ClusterError? {
    var failures: [String] = []
    for (index, step) in steps.enumerated() {
      do throws(ClusterError) {
        try await start(step.service)
        await step.told(nil)
      } catch {
        if index == 0 { return error }
        // A stop was requested in the meantime.
        if Task.isCancelled { break }
        failures.append("\(error)")
        await step.told(error)
      }
    }
    state.withLock { $0.outcome = failures.isEmpty ? "ok" : "error: \(failures.joined(separator: "\n"))" }
    return nil
  }

  private func start(_ service: any LocalService) async throws(ClusterError) {
    try await service.start()
    let server: ControlServer
    do throws(ClusterError) {
      server = try ControlServer(service.directory.socketPath) { [weak self] in
        await self?.answer($0, service) ?? "error: the supervisor is shutting down"
      }
    } catch {
      await service.stop()
      throw error
    }
    state.withLock { $0.servers.append((service, server)) }
    try await service.waitUntilReady()
    try service.directory.announce()
  }

  /// Answers one line from a service's control socket. `down` stops everything, and `wait` gets its answer when all
  /// services have started. The service itself handles all other requests.
  private func answer(_ line: String, _ service: any LocalService) async -> String {
    switch line {
    case "down":
      requestStop.yield()
      return await first { $0.hasFinished ? "ok" : nil }
    case "wait": return await first { $0.outcome }
    default: return await service.carryOut(line)
    }
  }

  private func first(_ answer: (State) -> String?) async -> String {
    while true {
      if let text = state.withLock({ answer($0) }) { return text }
      try? await Task.sleep(for: .milliseconds(5))
    }
  }
}
