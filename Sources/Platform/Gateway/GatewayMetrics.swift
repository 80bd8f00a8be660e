import BrokerMetrics
import PostgresResults
import Primitives
import ProcessResources
import Sinks

/// The gateway's `/metrics` page. It also has the progress of each consumer, because consumers have no page.
struct GatewayMetrics: Sendable {
  struct Writing: Sendable {
    var kept: Int
    var refused: [String: Int]
    var eventsUnderWay: Int
    var bytesUnderWay: Int
    var times: WindowedHistogram
  }

  struct Streaming: Sendable {
    var streams: Int
    var replays: Int
    var sent: Int
    var ringBytes: Int
  }

  /// Nil until the topics were found.
  var writing: Writing?
  /// What the probe has found.
  var writesFail = false
  var standsBy = false
  var stale: Set<Sink> = []
  var streaming: Streaming?
  var answers: [Sink: Int] = [:]
  var failures: [Sink: Int] = [:]
  var replicaReads: [ReplicaOutcome: Int] = [:]
  /// In milliseconds. Sinks with an unknown value are missing.
  var behind: [Sink: Int64] = [:]
  var progress: [Sink: [PartitionName: SocialReader.Progress]] = [:]
  /// The offset after the last record of each partition, as far as the gateway has read.
  var ends: [PartitionName: Int64] = [:]
  /// Errors that the consumers reported.
  var errors: [Sink: Int] = [:]
  /// The age of the oldest deletion that is not erased, in milliseconds. Nil while it is unknown.
  var erasure: (age: Int64, isInUse: Bool)?
  /// Nil if the gateway sends no notifications.
  var webhook: (report: NotifierReport, now: Int64)?

  func page(process: ProcessFigures, now: Instant) -> [UInt8] {
    var page = PrometheusWriter(reserving: 16 << 10)
    page.metric("streamsocial_gateway_ready", .gauge, "Whether writes through the gateway succeed.")
    page.sample(writing == nil || writesFail ? 0 : 1)
    page.metric("streamsocial_gateway_standby", .gauge, "1 while writes are refused because the topics are a mirror's.")
    page.sample(standsBy ? 1 : 0)
    if let writing { write(writing, now, to: &page) }
    if let streaming { write(streaming, to: &page) }
    page.metric("streamsocial_gateway_answers_total", .counter, "Requests that were answered from a consumer's results.")
    for (sink, count) in answers.sorted(by: Self.byName) { page.sample(count, Self.label(sink)) }
    page.metric("streamsocial_gateway_failures_total", .counter, "Requests for which a consumer's results could not be read.")
    for (sink, count) in failures.sorted(by: Self.byName) { page.sample(count, Self.label(sink)) }
    page.metric(
      "streamsocial_gateway_replica_reads_total", .counter,
      "Attempts to read from a PostgreSQL replica, by outcome: served, lagging or failed.")
    for outcome in ReplicaOutcome.allCases {
      page.sample(replicaReads[outcome] ?? 0, PrometheusLabels("outcome", outcome.rawValue))
    }
    writeProgress(to: &page)
    page.metric(
      "streamsocial_erasure_pending_seconds", .gauge, "The age of the oldest deletion that is not erased; 0 if there is none.")
    if let erasure { page.sample(Double(erasure.age) / 1000) }
    page.metric("streamsocial_erasure_in_use", .gauge, "1 once an erasure was begun on this platform.")
    if let erasure { page.sample(erasure.isInUse ? 1 : 0) }
    if let webhook { webhook.report.write(to: &page, now: webhook.now) }
    page.write(process)
    return page.bytes
  }

  private func write(_ writing: Writing, _ now: Instant, to page: inout PrometheusWriter) {
    page.metric("streamsocial_gateway_events_total", .counter, "Events that all in-sync replicas have acknowledged.")
    page.sample(writing.kept)
    page.metric(
      "streamsocial_gateway_refused_total", .counter, "Rejected events and requests, by error code.")
    for (code, count) in writing.refused.sorted(by: { $0.key < $1.key }) {
      page.sample(count, PrometheusLabels("code", code))
    }
    page.metric("streamsocial_gateway_waiting_events", .gauge, "Events that wait for the brokers.")
    page.sample(writing.eventsUnderWay)
    page.metric("streamsocial_gateway_waiting_bytes", .gauge, "Memory that these events use.")
    page.sample(writing.bytesUnderWay)
    let times = writing.times.merged(at: now)
    page.metric(
      "streamsocial_gateway_write_seconds", .gauge,
      "Time from the arrival of events until all in-sync replicas have them, in the last minute; NaN without requests.")
    for (quantile, name) in [(0.5, "0.5"), (0.99, "0.99"), (1, "1")] {
      page.sample(times.quantile(quantile).map { Double($0) / 1e6 } ?? .nan, PrometheusLabels("quantile", name))
    }
  }

  private func write(_ streaming: Streaming, to page: inout PrometheusWriter) {
    page.metric("streamsocial_gateway_streams", .gauge, "Open event streams.")
    page.sample(streaming.streams)
    page.metric("streamsocial_gateway_replays", .gauge, "Streams that are far behind and read from the log.")
    page.sample(streaming.replays)
    page.metric("streamsocial_gateway_streamed_total", .counter, "Events that were sent to streams.")
    page.sample(streaming.sent)
    page.metric("streamsocial_gateway_ring_bytes", .gauge, "Memory for the newest events, from which streams are sent.")
    page.sample(streaming.ringBytes)
  }

  private func writeProgress(to page: inout PrometheusWriter) {
    page.metric(
      "streamsocial_results_behind_seconds", .gauge,
      "Time since the oldest event that is missing in a consumer's results reached the log; 0 if none is missing.")
    for (sink, milliseconds) in behind.sorted(by: Self.byName) {
      page.sample(Double(milliseconds) / 1000, Self.label(sink))
    }
    page.metric("streamsocial_results_stale", .gauge, "1 while a consumer's results are stale or cannot be read.")
    for sink in Sink.allCases { page.sample(stale.contains(sink) ? 1 : 0, Self.label(sink)) }
    page.metric("streamsocial_results_offset", .gauge, "The offset that a consumer's results have reached.")
    eachPartition { _, progress, labels in page.sample(progress.next, labels) }
    page.metric("streamsocial_results_lag", .gauge, "The number of offsets that a consumer's results lack.")
    eachPartition { partition, progress, labels in
      if let end = ends[partition] { page.sample(max(0, end - progress.next), labels) }
    }
    page.metric(
      "streamsocial_results_errors_total", .counter,
      "Errors that a consumer reported, such as a full disk or a partition without a leader.")
    for (sink, count) in errors.sorted(by: Self.byName) { page.sample(count, Self.label(sink)) }
    page.metric(
      "streamsocial_results_set_aside_total", .counter,
      "Records that a consumer has quarantined, because they are not valid events.")
    eachPartition { _, progress, labels in page.sample(progress.asides, labels) }
  }

  private func eachPartition(_ write: (PartitionName, SocialReader.Progress, PrometheusLabels) -> Void) {
    for (sink, partitions) in progress.sorted(by: Self.byName) {
      for (partition, progress) in partitions.sorted(by: { $0.key < $1.key }) {
        write(
          partition, progress,
          Self.label(sink).adding("topic", partition.topic.name).adding("partition", "\(partition.partition)"))
      }
    }
  }

  private static func label(_ sink: Sink) -> PrometheusLabels { PrometheusLabels("group", sink.rawValue) }

  private static func byName<Value>(_ a: (key: Sink, value: Value), _ b: (key: Sink, value: Value)) -> Bool {
    a.key.rawValue < b.key.rawValue
  }
}
