import ClusterHost
import CommandLineTool
import Lab
import Synchronization

/// `streamsocial demo --bucket URL`: loses every disk under load, and brings the cluster back from its bucket.
enum BucketDemo {
  static let bucket = Option.text(
    "bucket", "URL", help: "Lose every disk instead, and restore the cluster from this bucket, which keeps its objects")
  static let keys = Option.text("bucket-keys", "FILE", kind: .path, help: "The file with the keys for --bucket")

  static func run(_ options: DemoOptions, _ arguments: Arguments) async throws -> ExitCode {
    let others = [
      Demo.kill.spec, Demo.fault.spec, Demo.groups.spec, Demo.hotBroker.spec, Demo.keep.spec, Demo.transactions.spec,
      Demo.grow.spec, Demo.partitions.spec, RegionsDemo.regions.spec, SharedOptions.engine.spec,
      SharedOptions.secure.spec,
    ]
    if let name = others.map(\.name).first(where: arguments.has(named:)) {
      throw UsageError("--\(name) does not work with --bucket", path: arguments.path)
    }
    guard arguments.has(bucket), arguments.has(keys) else {
      throw UsageError("--bucket URL and --bucket-keys FILE need each other", path: arguments.path)
    }
    var options = options
    options.cluster.engine = .embedded
    // It deletes its brokers' data, so each run has a new cluster.
    let taken = LocalFiles.names(in: options.cluster.dataDirectory) ?? []
    options.cluster.dataDirectory += "/bucket-\((1...).first { !taken.contains("bucket-\($0)") } ?? 0)"
    let line = Mutex(ProgressLine())
    defer { line.withLock { $0.clear() } }
    let run = try BucketRun(options, url: arguments[bucket], keys: arguments[keys]) { text in
      line.withLock { $0.show(text) }
    }
    let result = try await run.run()
    line.withLock { $0.clear() }
    Demo.show(
      json: result.json, summary: result.summary, markdown: "# A restore\n\n```\n\(result.summary)\n```\n", options,
      arguments)
    return result.exitCode
  }
}
