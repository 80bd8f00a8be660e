import BrokerMetrics
import Machine
import Primitives
import ProcessResources

/// A broker's `/metrics` page. It uses the names that the JMX exporter gives Apache Kafka's metrics
/// (`docs/reference/metrics.md` lists them).
///
/// Metrics that have no meaning in this broker are left out, because a zero would be wrong. If a loop does not answer
/// in time, its metrics are left out, too, and `streamsocial_loop_answered` says so.
package struct MetricsPage {
  /// The contents of a page.
  package struct Facts: Sendable {
    package var nodeID = BrokerID.none
    /// False for a node that is only a controller. It has no data loop.
    package var hasBroker = true
    package var state = BrokerState.starting
    /// Milliseconds since 1970.
    package var stateSince: Int64 = 0
    package var logDirectory = ""
    package var clientListener = ""
    package var controllerListener = ""
    package var control: ControlSnapshot?
    package var data: DataSnapshot?
    package var process = ProcessFigures()
    package var disk: DiskSpace?
    package var diskWaitSeconds = 0.0

    package init() {}
  }

  let facts: Facts
  var page: PrometheusWriter

  /// The page, or only the metrics with these names.
  package static func render(_ facts: Facts, only names: Set<String>? = nil) -> [UInt8] {
    let capacity = names == nil ? capacity(for: facts) : 64 << 10
    var page = MetricsPage(facts: facts, page: PrometheusWriter(reserving: capacity, only: names))
    page.writeState()
    if let control = facts.control { page.write(control) }
    if let data = facts.data { page.write(data) }
    page.writeRequests()
    page.writeLoops()
    page.writePartitions()
    page.writeProcess()
    return page.page.bytes
  }

  private static func capacity(for facts: Facts) -> Int {
    32 << 10 + (facts.data?.partitions.count ?? 0) * 1024
  }

  // MARK: Shared parts

  mutating func gauge(_ name: String, _ value: Int?, _ help: String) {
    single(name, .gauge, value.map(Int64.init), help)
  }
  mutating func gauge(_ name: String, _ value: Int64?, _ help: String) { single(name, .gauge, value, help) }
  mutating func counter(_ name: String, _ value: Int, _ help: String) { single(name, .counter, Int64(value), help) }

  mutating func gauge(_ name: String, _ value: Double?, _ help: String) {
    guard let value else { return }
    page.metric(name, .gauge, help)
    page.sample(value)
  }

  private mutating func single(_ name: String, _ type: MetricType, _ value: Int64?, _ help: String) {
    guard let value else { return }
    page.metric(name, type, help)
    page.sample(value)
  }

  // MARK: the broker as a whole

  private mutating func writeState() {
    // Kafka's numbers (org.apache.kafka.metadata.BrokerState).
    let number: Int
    switch facts.state {
    case .starting: number = 1
    case .recovering: number = 2
    case .running: number = 3
    case .shutdown: number = 6
    case .failed: number = 7
    }
    gauge(
      "kafka_server_kafkaserver_brokerstate", facts.hasBroker ? number : nil,
      "1: starting, 2: recovering, 3: running, 6: in a controlled shutdown.")
    page.metric("streamsocial_broker_state", .gauge, "1 for the current state of the broker, 0 for the others.")
    for state in [BrokerState.starting, .recovering, .running, .shutdown, .failed] {
      page.sample(state == facts.state ? 1 : 0, PrometheusLabels("state", state.rawValue))
    }
    gauge(
      "streamsocial_broker_state_entered_timestamp_seconds", Double(facts.stateSince) / 1000,
      "When the broker entered its state, in seconds since 1970.")
    page.metric("streamsocial_loop_answered", .gauge, "1 if a loop delivered its metrics in time for this page.")
    page.sample(facts.control == nil ? 0 : 1, PrometheusLabels("loop", "control"))
    if facts.hasBroker { page.sample(facts.data == nil ? 0 : 1, PrometheusLabels("loop", "data")) }
  }

  private mutating func writeLoops() {
    let (control, data) = (facts.control?.idle, facts.data?.idle)
    let all = [data, control].compactMap { $0 }
    let mean = all.isEmpty ? nil : all.reduce(0, +) / Double(all.count)
    let text = "The share of the last minute in which a loop was idle, 0 to 1"
    for name in [
      "kafka_network_socketserver_networkprocessoravgidlepercent",
      // The name in Strimzi's rules.
      "kafka_network_socketserver_networkprocessoravgidle_percent",
    ] {
      gauge(name, data, "\(text): the data loop's, which serves clients.")
    }
    page.metric("kafka_network_processor_idlepercent", .gauge, "\(text). 0 is the data loop, 1 the control loop.")
    if let data { page.sample(data, PrometheusLabels("networkProcessor", "0")) }
    if let control { page.sample(control, PrometheusLabels("networkProcessor", "1")) }
    let pool = "kafka_server_kafkarequesthandlerpool_"
    gauge(pool + "requesthandleravgidle_percent", mean, "\(text): the mean of both loops.")
    gauge(pool + "brokerrequesthandleravgidle_percent", data, "\(text): the data loop's.")
    gauge(pool + "controllerrequesthandleravgidle_percent", control, "\(text): the control loop's.")
    let listeners = [
      (facts.clientListener, "0", facts.data.map { ($0.connections.connections, $0.connections.connectionsCreated) }),
      (
        facts.controllerListener, "1",
        facts.control.map { ($0.connections.connections, $0.connections.connectionsCreated) }
      ),
    ]
    func labels(_ listener: String, _ processor: String) -> PrometheusLabels {
      PrometheusLabels("listener", listener).adding("networkProcessor", processor)
    }
    let sockets = "kafka_server_socket_server_metrics_"
    page.metric(sockets + "connection_count", .gauge, "Open connections of a listener.")
    for (name, processor, counts) in listeners {
      if let counts { page.sample(counts.0, labels(name, processor)) }
    }
    page.metric(sockets + "connection_creation_total", .counter, "Connections that a listener has accepted.")
    for (name, processor, counts) in listeners {
      if let counts { page.sample(counts.1, labels(name, processor)) }
    }
    page.metric(sockets + "connection_close_total", .counter, "Closed connections of a listener.")
    for (name, processor, counts) in listeners {
      if let counts { page.sample(counts.1 - counts.0, labels(name, processor)) }
    }
    writeTurns()
    writeLimits()
    writeSecurity()
  }

  private mutating func writeTurns() {
    let turns = [("control", facts.control?.turns), ("data", facts.data?.turns)]
    page.metric(
      "streamsocial_loop_longest_turn_seconds", .gauge,
      "The longest turn of a loop in the last minute, in CPU time. During a turn, no other client is served.")
    for (name, figures) in turns {
      if let figures { page.sample(Double(figures.longest) / 1e9, PrometheusLabels("loop", name)) }
    }
    page.metric(
      "streamsocial_loop_long_turns_total", .counter,
      "Turns of a loop that took more than 50 ms. The log says what took so long.")
    for (name, figures) in turns { if let figures { page.sample(figures.long, PrometheusLabels("loop", name)) } }
  }

  /// Connections that limits have refused or closed, and the memory that the limits apply to.
  private mutating func writeLimits() {
    let connections = [
      (facts.clientListener, facts.data?.connections), (facts.controllerListener, facts.control?.connections),
    ]
    page.metric(
      "streamsocial_connections_refused_total", .counter,
      "Connections that were rejected, or closed to make room for others.")
    for (name, counts) in connections {
      if let counts { page.sample(counts.connectionsRefused, PrometheusLabels("listener", name)) }
    }
    page.metric(
      "streamsocial_connections_closed_for_memory_total", .counter,
      "Connections that were closed because all together used too much memory.")
    for (name, counts) in connections {
      if let counts { page.sample(counts.connectionsClosedForMemory, PrometheusLabels("listener", name)) }
    }
    gauge(
      "streamsocial_queued_request_bytes", facts.data?.requestBytes,
      "Memory of clients' requests: arriving frames, and requests that wait for their responses.")
    gauge(
      "streamsocial_queued_response_bytes", facts.data?.answerBytes,
      "Memory of responses that clients have not read yet.")
  }

  private mutating func writeProcess() {
    let process = facts.process
    page.write(process)
    let disk = "kafka_server_kafkaserver_linux_disk_"
    gauge(
      disk + "read_bytes", process.diskReadBytes,
      "Bytes that the process has read from disk (not from the page cache).")
    gauge(disk + "write_bytes", process.diskWriteBytes, "Bytes that the process has written to disk.")
    gauge(
      "streamsocial_disk_wait_seconds", facts.diskWaitSeconds,
      "The age of the oldest fsync or file creation that has not returned.")
    let directory = PrometheusLabels("log_directory", facts.logDirectory)
    func size(_ name: String, _ bytes: Int64, _ help: String, _ page: inout PrometheusWriter) {
      page.metric("streamsocial_log_directory_\(name)_bytes", .gauge, help)
      page.sample(bytes, directory)
    }
    if let space = facts.disk {
      size("total", space.totalBytes, "Size of the file system that holds the log directory.", &page)
      size("free", space.freeBytes, "Free space for the broker on the log directory's file system.", &page)
    }
    if let data = facts.data, let control = facts.control {
      let logs = data.partitions.reduce(control.logBytes) { $0 + $1.bytes }
      size("logs", Int64(logs), "Size of all logs in the log directory, without their indexes.", &page)
    }
  }
}
