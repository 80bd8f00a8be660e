import JSON

extension LocalCluster {
  /// Executes one line from the control socket: `kill ID`, `pause ID`, `resume ID`, `start ID` or `processes`. The
  /// answer to `processes` is a JSON array. The other answers are `ok` or `error: …`. `changeNodes` has more.
  public func carryOut(_ line: String) async -> String {
    let words = line.split(separator: " ")
    do throws(ClusterError) {
      if words.first == "processes" { return brokerStates().json.text() }
      if let answer = try await changeNodes(line) { return answer }
      guard words.count == 2, let command = ProcessCommand(rawValue: String(words[0])), let broker = Int32(words[1])
      else { return "error: unknown request: \(line)" }
      try await process(broker).carryOut(command)
      state.withLock { $0.onCommand }?(command, broker)
      return "ok"
    } catch {
      return "error: \(error)"
    }
  }

  /// Sets a handler that is called after a user's command for a broker, from a terminal or the dashboard.
  public func onCommand(_ handler: @escaping @Sendable (ProcessCommand, Int32) -> Void) {
    state.withLock { $0.onCommand = handler }
  }
}
