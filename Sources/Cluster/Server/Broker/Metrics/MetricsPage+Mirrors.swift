import BrokerMetrics
import Wire

extension MetricsPage {
  /// Every broker reports the whole of each mirror that copies.
  mutating func writeMirrors(_ mirrors: [MirrorStatus]) {
    guard !mirrors.isEmpty else { return }
    let figures: [(name: String, help: String, value: (MirrorStatus) -> Double?)] = [
      (
        "lag_seconds", "What a promotion would lose. Absent during initial replication.",
        { $0.lag.map { Double($0) / 1000 } }
      ),
      (
        "missing_records", "Offsets that the source is known to have, and this cluster lacks.",
        { Double($0.missingRecords) }
      ),
      ("disconnected", "1 if the source has not answered for five seconds.", { $0.word == .disconnected ? 1 : 0 }),
      ("troubles", "Kinds of problems that need an operator.", { Double($0.problems.count) }),
    ]
    for (name, help, value) in figures {
      page.metric("streamsocial_mirror_" + name, .gauge, help)
      for mirror in mirrors { value(mirror).map { page.sample($0, PrometheusLabels("mirror", mirror.name)) } }
    }
  }
}
