/// A metric's type, as in the `# TYPE` lines of Prometheus' text format.
public enum MetricType: String, Sendable, CaseIterable {
  /// Starts at zero with the process and only increases.
  case counter
  case gauge
  case histogram
  case summary
  /// The type is not specified.
  case untyped
}
