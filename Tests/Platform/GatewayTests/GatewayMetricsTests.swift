import BrokerMetrics
import Primitives
import ProcessResources
import Sinks
import Social
import Testing

@testable import Gateway

@Test func thePageCanBeRead() throws {
  var metrics = GatewayMetrics()
  var page = try PrometheusPage(parsing: metrics.page(process: .now(), now: .zero))
  #expect(page.value(of: "streamsocial_gateway_ready") == 0)
  #expect(page.value(of: "process_cpu_seconds_total") != nil)
  var times = WindowedHistogram()
  times.record(2_000_000, at: .zero)
  metrics.writing = .init(kept: 3, refused: ["invalid": 2], eventsUnderWay: 1, bytesUnderWay: 100, times: times)
  metrics.streaming = .init(streams: 4, replays: 1, sent: 9, ringBytes: 500)
  metrics.answers = [.timeline: 5]
  metrics.behind = [.timeline: 1500]
  metrics.progress = [
    .timeline: [PartitionName(.userActions, 1): .init(next: 12, time: 0, asides: 2, partitions: 3)]
  ]
  metrics.ends = [PartitionName(.userActions, 1): 15]
  metrics.errors = [.timeline: 7]
  page = try PrometheusPage(parsing: metrics.page(process: .now(), now: .zero))
  let group = PrometheusPage.Label("group", "timeline")
  let place = [group, .init("topic", "user-actions"), .init("partition", "1")]
  #expect(page.value(of: "streamsocial_gateway_ready") == 1)
  #expect(page.value(of: "streamsocial_gateway_events_total") == 3)
  #expect(page.value(of: "streamsocial_gateway_refused_total", [.init("code", "invalid")]) == 2)
  #expect(page.value(of: "streamsocial_gateway_write_seconds", [.init("quantile", "1")]) == 2)
  #expect(page.value(of: "streamsocial_gateway_answers_total", [group]) == 5)
  #expect(page.value(of: "streamsocial_results_behind_seconds", [group]) == 1.5)
  #expect(page.value(of: "streamsocial_results_offset", place) == 12)
  #expect(page.value(of: "streamsocial_results_lag", place) == 3)
  #expect(page.value(of: "streamsocial_results_errors_total", [group]) == 7)
  #expect(page.value(of: "streamsocial_results_set_aside_total", place) == 2)
}
