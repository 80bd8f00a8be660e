import BrokerMetrics

extension PrometheusWriter {
  /// The metrics that every process has, under Prometheus' own names.
  public mutating func write(_ process: ProcessFigures) {
    if let seconds = process.cpuSeconds {
      metric("process_cpu_seconds_total", .counter, "CPU time in user and system mode.")
      sample(seconds)
    }
    gauge("process_resident_memory_bytes", process.residentBytes, "Resident memory.")
    gauge("process_virtual_memory_bytes", process.virtualBytes, "Virtual memory.")
    gauge("process_open_fds", process.openFiles.map(Int64.init), "Open file descriptors.")
    gauge("process_max_fds", process.maxOpenFiles, "The limit for open file descriptors.")
    if let seconds = process.startSeconds {
      metric("process_start_time_seconds", .gauge, "When the process began, in seconds since 1970.")
      sample(seconds)
    }
  }

  private mutating func gauge(_ name: String, _ value: Int64?, _ help: String) {
    guard let value else { return }
    metric(name, .gauge, help)
    sample(value)
  }
}
