import BrokerLogs
import ClusterConnection
import ClusterQueries
import Erasure
import KafkaClient
import Libc
import PostgresResults
import Primitives
import Records
import Results
import SQLiteResults
import Sinks
import Social

/// This machine's clock, connections and results, for an eraser. Use it on a thread of its own.
final class LocalEraserHost: EraserHost, @unchecked Sendable {
  private let options: EraserOptions
  private let logs: BrokerLogs
  private let isStopped: @Sendable () -> Bool
  private let progress: (String) -> Void
  private var writers: [String: TopicWriter] = [:]

  private static let clientID = "streamsocial-erase"

  init(_ options: EraserOptions, progress: @escaping (String) -> Void, isStopped: @escaping @Sendable () -> Bool) {
    self.options = options
    self.progress = progress
    self.isStopped = isStopped
    logs = BrokerLogs(servers: options.servers, clientID: Self.clientID)
  }

  var now: Int64 { WallClock.milliseconds }

  func newID() -> EventID {
    var random = SystemRandomNumberGenerator()
    return EventID(milliseconds: now, using: &random)
  }

  func pause(milliseconds: Int64) throws {
    let end = ContinuousClock.now + .milliseconds(milliseconds)
    while .now < end {
      try checkStop()
      usleep(50_000)
    }
  }

  func checkStop() throws { if isStopped() { throw CancellationError() } }

  func report(_ text: String) { progress(text) }

  // MARK: - Clusters

  /// The platform's own cluster.
  func connect() throws -> ErasedCluster {
    ErasedCluster(.source, servers: options.servers, link: try link(to: options.servers, .ofThisProcess), on: self)
  }

  func connect(toMirror servers: String) throws -> any ClusterLink { try link(to: servers, options.mirrorSecurity) }

  private func link(to servers: String, _ security: ClientSecurity) throws -> BrokerLink {
    do {
      return try WorkerThread.wait {
        try await BrokerLink.connect(toAnyOf: servers, security: security, timeout: .seconds(30))
      }
    } catch let error as BrokerError { throw QueryError(error) }
  }

  // MARK: - Logs

  func offset(of log: LogName, at edge: LogEdge) throws -> Int64 { try logs.offset(of: log, at: edge) }

  func read(_ log: LogName, from offset: Int64, upTo end: Int64) throws -> LogPiece {
    try logs.read(log, from: offset, upTo: end)
  }

  func append(_ records: [StoredRecord], to log: LogName) throws -> Int64 {
    if writers[log.topic] == nil { try logs.require(log) }
    let records = records.map {
      TopicWriter.Record(
        partition: log.partition, key: $0.key, value: $0.value, headers: $0.headers, timestamp: $0.timestamp)
    }
    let codec: CompressionCodec = if case .history = log { .zstd } else { .none }
    return try WorkerThread.wait { [self] in
      // A writer is kept only after a success, because a failure leaves its sequence numbers in doubt.
      var writer =
        if let known = writers.removeValue(forKey: log.topic) { known } else {
          try await TopicWriter(log.topic, servers: options.servers, clientID: Self.clientID, codec: codec)
        }
      let places = try await writer.write(records)
      writers[log.topic] = writer
      return places.last?.offset ?? -1
    }
  }

  // MARK: - Results

  func resultReaders() throws -> [LogReader] {
    try Sink.allCases.map { sink in
      let positions =
        switch options.results {
        case .files(let directory): try FileCleaning(directory).positions(of: sink)
        case .database(let store): try store.positions(of: sink)
        }
      return LogReader(.results(sink), Dictionary(uniqueKeysWithValues: positions.map { (.events($0), $1) }))
    }
  }

  func clean(_ cleaning: ResultCleaning) throws {
    switch options.results {
    case .files(let directory):
      try FileCleaning(directory).clean(cleaning)
      try FileCleaning(directory).removeRanking()
    case .database(let store):
      try store.clean(cleaning, rewritingUpTo: options.isImmediate ? .max : 256 << 20) {
        report("waiting for the end of old transactions in the database")
        try pause(milliseconds: 250)
      }
      try store.removeRanking()
    }
  }
}
