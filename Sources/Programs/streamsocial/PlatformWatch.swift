import ClusterHost
import KafkaClient
import Monitor
import Sinks

/// The state of the platform's consumers on this machine, for the monitor.
enum PlatformWatch {
  /// Nil while no platform runs there.
  static func consumers(in dataDirectory: String) -> @Sendable () async -> [ConsumerView]? {
    let results = SupervisorDirectory.ofPlatform(in: dataDirectory).path
    let reader = SocialReader(directory: results)
    return {
      guard let platform = await PlatformStatus.ofDirectory(dataDirectory) else { return nil }
      return await WorkerThread.run {
        platform.processes.compactMap { process in
          guard let sink = Sink(rawValue: process.name) else { return nil }
          let errors = SinkErrors(of: sink, in: results)
          let progress = try? reader.progress(of: sink)
          return ConsumerView(
            name: process.name, state: process.state, setAside: progress?.values.reduce(0) { $0 + $1.asides },
            errors: errors.count + process.unaskedEnds, trouble: errors.present)
        }
      }
    }
  }
}
