import BrokerMetrics
import KafkaClient
import WebClient

/// Reads a broker's `/metrics` and extracts the values for the model.
struct MetricsScrape: Sendable {
  static let pageBytesMax = 64 << 20
  /// The metrics that we need. Exporters that ignore `name[]` send all; lines of other metrics are skipped cheaply.
  private static let names: Set<String> = [
    "kafka_server_brokertopicmetrics_messagesin_total", "kafka_server_brokertopicmetrics_bytesin_total",
    "kafka_server_brokertopicmetrics_bytesout_total", "kafka_network_requestmetrics_errors_total",
    "kafka_network_requestmetrics_totaltimems", "process_resident_memory_bytes", "process_cpu_seconds_total",
    "process_open_fds", "kafka_log_log_size", "streamsocial_log_directory_free_bytes",
    "kafka_log_logmanager_offlinelogdirectorycount", "kafka_server_kafkaserver_brokerstate",
    "streamsocial_certificate_expiry_timestamp_seconds", "streamsocial_awaited_sync_seconds",
    "streamsocial_disk_wait_seconds",
  ]

  let broker: Int32
  let url: String

  /// Nil if `url` does not have the form `http://host:port/path`.
  init?(broker: Int32, url: String) {
    let scheme = "http://"
    guard url.hasPrefix(scheme), url.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else { return nil }
    let authority = url.dropFirst(scheme.count).prefix { $0 != "/" }
    guard ServerAddress(authority) != nil || ServerAddress("\(authority):80") != nil else { return nil }
    self.broker = broker
    self.url = url
  }

  /// The reason why there is no page.
  struct Failure: Error { var reason: String }

  /// Reads the page on another thread.
  func page(by deadline: ContinuousClock.Instant) async -> Result<
    (ClusterObservation.BrokerMetrics, bytes: Int), Failure
  > {
    await WorkerThread.run {
      do throws(Failure) { return .success(try read(by: deadline)) } catch { return .failure(error) }
    }
  }

  /// Blocks the calling thread until the page is complete, at most until the deadline.
  private func read(by deadline: ContinuousClock.Instant) throws(Failure) -> (
    ClusterObservation.BrokerMetrics, bytes: Int
  ) {
    let isBare = url.dropFirst("http://".count).firstIndex(of: "/") == nil
    let page = isBare ? "\(url)/metrics" : url
    let choice = Self.names.sorted().map { "name%5B%5D=\($0)" }.joined(separator: "&")
    var request = WebRequest(url: page + (page.contains("?") ? "&" : "?") + choice, patience: deadline - .now)
    request.headers = ["Accept: text/plain"]
    request.answerBytesMax = Self.pageBytesMax
    // Brokers are in the same network, so do not use a proxy.
    request.usesProxies = false
    let answer: WebRequest.Answer
    do throws(WebRequest.Failure) { answer = try request.send() } catch {
      throw Failure(reason: error.isTimeout ? "timed out" : error.isRefusal ? "connection refused" : "connection failed")
    }
    guard answer.status == 200 else { throw Failure(reason: "it answers \(answer.status)") }
    if answer.interruption != nil { throw Failure(reason: "the response is incomplete or too large") }
    do throws(PrometheusPageError) {
      return (metrics(try PrometheusPage(parsing: answer.body, keeping: Self.names)), answer.body.count)
    } catch {
      throw Failure(reason: "\(error)")
    }
  }

  /// The values for the model. Names are those of Kafka's JMX exporter.
  func metrics(_ page: PrometheusPage) -> ClusterObservation.BrokerMetrics {
    var metrics = ClusterObservation.BrokerMetrics(broker: broker, url: url)
    func total(_ name: String) -> Double? {
      page.samples(named: name).first { $0.labels.isEmpty }?.value
    }
    metrics.messagesInTotal = total("kafka_server_brokertopicmetrics_messagesin_total")
    metrics.bytesInTotal = total("kafka_server_brokertopicmetrics_bytesin_total")
    metrics.bytesOutTotal = total("kafka_server_brokertopicmetrics_bytesout_total")
    for sample in page.samples(named: "kafka_network_requestmetrics_errors_total") {
      guard let error = sample["error"], error != "NONE", sample.value.isFinite else { continue }
      metrics.errorsTotal[error, default: 0] += sample.value
    }
    metrics.producePercentile99 =
      page.samples(named: "kafka_network_requestmetrics_totaltimems")
      .first { $0["request"] == "Produce" && $0["quantile"] == "0.99" }?.value.ifFinite
    let syncs = page.samples(named: "streamsocial_awaited_sync_seconds").first { $0["quantile"] == "0.50" }
    metrics.syncMilliseconds = syncs.map { $0.value.isFinite ? $0.value * 1000 : 0 }
    metrics.diskWaitSeconds = total("streamsocial_disk_wait_seconds")
    metrics.residentBytes = total("process_resident_memory_bytes")
    metrics.cpuSecondsTotal = total("process_cpu_seconds_total")
    metrics.openFiles = total("process_open_fds")
    metrics.diskUsedBytes = page.sum(of: "kafka_log_log_size")
    metrics.diskFreeBytes = page.samples(named: "streamsocial_log_directory_free_bytes").map(\.value).min()
    metrics.offlineLogDirectories = total("kafka_log_logmanager_offlinelogdirectorycount")
    metrics.brokerState = total("kafka_server_kafkaserver_brokerstate")
    metrics.certificateExpiresAt = page.samples(named: "streamsocial_certificate_expiry_timestamp_seconds")
      .filter { (0..<1e12).contains($0.value) }.map { Int64($0.value) * 1000 }.min()
    return metrics
  }
}

extension Double {
  fileprivate var ifFinite: Double? { isFinite ? self : nil }
}
