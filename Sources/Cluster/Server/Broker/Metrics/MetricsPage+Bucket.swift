import BrokerMetrics
import Partitions

extension MetricsPage {
  mutating func writeBucket(_ figures: Tiers.Figures?) {
    guard let figures else { return }
    let counts = figures.counts
    let rows: [(name: String, MetricType, help: String, value: Double?)] = [
      ("uploaded_bytes_total", .counter, "Bytes that were stored in the bucket.", Double(counts.uploadedBytes)),
      ("downloaded_bytes_total", .counter, "Bytes that were read from the bucket.", Double(counts.downloadedBytes)),
      ("requests_total", .counter, "Requests to the bucket.", Double(counts.requests)),
      ("failed_requests_total", .counter, "Requests that were refused or not answered.", Double(counts.failedRequests)),
      ("cache_bytes", .gauge, "Memory for downloaded records.", Double(figures.cacheBytes)),
      (
        "stored_bytes", .gauge, "Size of the led partitions' records in the bucket. Absent if unknown.",
        figures.storedBytes.map(Double.init)
      ),
      (
        "pending_records", .gauge, "Committed offsets of the led partitions that are not known to be uploaded.",
        Double(figures.pendingRecords)
      ),
      (
        "backup_lag_seconds", .gauge, "What a restore could lose. Absent without a backup.",
        figures.backupLag.map { Double($0) / 1000 }
      ),
      (
        "problems", .gauge, "Partitions and backups whose work in the bucket keeps failing.",
        Double(figures.problems.count)
      ),
    ]
    for (name, type, help, value) in rows {
      guard let value else { continue }
      page.metric("streamsocial_bucket_" + name, type, help)
      page.sample(value)
    }
  }
}
