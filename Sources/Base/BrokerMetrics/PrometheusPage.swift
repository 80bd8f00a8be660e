/// A parsed page in Prometheus' text format (0.0.4): the samples in their order, and the metrics' types.
///
/// The page may come from any process, so nothing in it is trusted. Sizes and numbers are limited. Input that does not
/// match the format is an error with its line number, and never a trap. Repeated samples are all kept.
public struct PrometheusPage: Sendable, Equatable {
  public struct Label: Sendable, Equatable {
    public var name: String
    public var value: String

    public init(_ name: String, _ value: String) {
      self.name = name
      self.value = value
    }
  }

  public struct Sample: Sendable, Equatable {
    public var name: String
    /// In the order of the page.
    public var labels: [Label]
    /// May be infinite or NaN.
    public var value: Double

    public init(name: String, labels: [Label] = [], value: Double) {
      self.name = name
      self.labels = labels
      self.value = value
    }

    /// The value of a label. Nil if the sample does not have it.
    public subscript(label: String) -> String? { labels.first { $0.name == label }?.value }
  }

  /// Limits for the size of a page.
  public struct Limits: Sendable {
    public var bytes = 64 << 20
    public var samples = 500_000
    public var labelsOfASample = 32
    /// For a metric's name, a label's name and a label's value.
    public var textBytes = 4096

    public init() {}
  }

  public private(set) var samples: [Sample] = []
  /// The types from `# TYPE` lines, by metric name.
  public private(set) var types: [String: MetricType] = [:]

  public init() {}

  /// Parses a page.
  ///
  /// - Parameter keeping: the names of the metrics to keep. Lines of other metrics are skipped without parsing, so a
  ///   large page costs little. Nil keeps all.
  public init(
    parsing bytes: [UInt8], keeping names: Set<String>? = nil, limits: Limits = Limits()
  ) throws(PrometheusPageError) {
    self = try bytes.withUnsafeBufferPointer { (raw) throws(PrometheusPageError) in
      try PrometheusPage(parsing: UnsafeRawBufferPointer(raw), keeping: names, limits: limits)
    }
  }

  /// Parses a page from memory that the caller owns.
  public init(
    parsing bytes: UnsafeRawBufferPointer, keeping names: Set<String>? = nil, limits: Limits = Limits()
  ) throws(PrometheusPageError) {
    var parser = PrometheusParser(bytes, keeping: names, limits: limits)
    try parser.run()
    samples = parser.samples
    types = parser.types
  }

  /// The samples of a metric with these labels. They may have others too.
  public func samples(named name: String, _ labels: [Label] = []) -> [Sample] {
    samples.filter { sample in
      sample.name == name && labels.allSatisfy { sample[$0.name] == $0.value }
    }
  }

  /// The value of the first sample with exactly these labels, in any order. Nil if there is none.
  public func value(of name: String, _ labels: [Label] = []) -> Double? {
    samples.first { sample in
      sample.name == name && sample.labels.count == labels.count
        && labels.allSatisfy { sample[$0.name] == $0.value }
    }?.value
  }

  /// The sum of all samples of a metric with these labels. Nil, and not zero, if there is none.
  public func sum(of name: String, _ labels: [Label] = []) -> Double? {
    let found = samples(named: name, labels)
    return found.isEmpty ? nil : found.reduce(0) { $0 + $1.value }
  }
}

/// Why a page was rejected.
public struct PrometheusPageError: Error, Equatable, Sendable, CustomStringConvertible {
  public enum Reason: Equatable, Sendable {
    case tooLong(bytes: Int)
    case tooManySamples
    case tooManyLabels
    case textTooLong
    case noName
    case badLabels
    case badValue
    case badTimestamp
    case badType
    case notUTF8
  }

  public var reason: Reason
  /// The line number, starting at 1. 0 if the error concerns the whole page.
  public var line: Int

  public init(reason: Reason, line: Int) {
    self.reason = reason
    self.line = line
  }

  public var description: String { line == 0 ? "metrics page: \(reason)" : "metrics page, line \(line): \(reason)" }
}
