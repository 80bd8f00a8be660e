import ClusterHost
import CommandLineTool
import KafkaClient
import Lab
import Synchronization

/// `streamsocial demo --transactions`: moves amounts between accounts, kills a coordinator, and checks every sum.
enum TransferDemo {
  static func run(_ options: DemoOptions, _ arguments: Arguments) async throws -> ExitCode {
    let ofEvents = [Demo.groups.spec, Demo.hotBroker.spec, Demo.consumers.spec].map(\.name)
    if let name = ofEvents.first(where: arguments.has(named:)) {
      throw UsageError(
        "--\(name) does not work with --transactions, which sends no social events", path: arguments.path)
    }
    var options = options
    if !arguments.has(Demo.kill) { options.kill = .coordinator }
    do { return try await carryOut(options, arguments) } catch {
      if arguments[SharedOptions.output] == "json" {
        Terminal.print(TransferResult(options, failedWith: error).json.text())
      }
      guard (error as? ClientError)?.cause == .timedOut else { throw error }
      throw ClusterError(.timeout, "the demo has no result: \(error)")
    }
  }

  private static func carryOut(_ options: DemoOptions, _ arguments: Arguments) async throws -> ExitCode {
    try DashboardHost.check(arguments)
    let line = Mutex(ProgressLine())
    defer { line.withLock { $0.clear() } }
    let lookout = DemoLookout(arguments, fault: options.fault) { words in
      line.withLock { $0.clear() }
      Terminal.printError(words)
    }
    let control = DemoControl()
    let run = try TransferRun(options) {
      control.observe($0)
      lookout.observe($0)
    } progress: { phase, transfers in
      line.withLock { $0.show(transfers == 0 ? phase : "\(phase)  transfers \(Text.grouped(transfers))") }
    }
    if options.cluster.engine == .external {
      Terminal.printError("this run shows no failover: it does not kill external brokers")
    }
    return try await run.run { result in
      // Whoever sees the result may press Ctrl-C at once.
      let ends = arguments[Demo.keep] ? Signals.terminations() : nil
      line.withLock { $0.clear() }
      Demo.show(
        json: result.json, summary: result.summary(coloured: Terminal.outputHasColour), markdown: result.markdown,
        options,
        arguments)
      if let ends { await Demo.keepRunning(options, until: ends) }
    }.exitCode
  }
}
