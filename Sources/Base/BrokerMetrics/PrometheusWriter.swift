import Primitives

/// Writes a page in Prometheus' text format (0.0.4) into one growing buffer.
///
/// The format requires all samples of a metric to follow its HELP and TYPE lines. So each metric may be started only
/// once; anything else is a bug in the caller. A metric without samples is omitted.
public struct PrometheusWriter: Sendable {
  /// The page as written so far.
  public private(set) var bytes: [UInt8] = []
  private var name = ""
  private var type = MetricType.untyped
  private var help = ""
  private var isHeaderDue = false
  private var names: Set<String> = []
  private let wanted: Set<String>?
  /// Whether the samples of the current metric are written. Callers need not compute those of others.
  public private(set) var isWanted = true

  /// Writes only the metrics in `wanted`. Nil means all.
  public init(reserving capacity: Int = 64 << 10, only wanted: Set<String>? = nil) {
    self.wanted = wanted
    bytes.reserveCapacity(capacity)
  }

  /// The page's content type for HTTP.
  public static let contentType = "text/plain; version=0.0.4; charset=utf-8"

  /// Starts a metric. The following samples belong to it.
  public mutating func metric(_ name: String, _ type: MetricType, _ help: String) {
    invariant(Self.isName(name), "\(name) is not a valid metric name")
    self.name = name
    self.type = type
    self.help = help
    isHeaderDue = true
    isWanted = wanted?.contains(name) ?? true
  }

  public mutating func sample(_ value: Int64, _ labels: PrometheusLabels = PrometheusLabels()) {
    guard isWanted else { return }
    begin(labels)
    append(String(value))
    bytes.append(UInt8(ascii: "\n"))
  }

  public mutating func sample(_ value: Int, _ labels: PrometheusLabels = PrometheusLabels()) {
    sample(Int64(value), labels)
  }

  public mutating func sample(_ value: Double, _ labels: PrometheusLabels = PrometheusLabels()) {
    guard isWanted else { return }
    begin(labels)
    append(value.isNaN ? "NaN" : value == .infinity ? "+Inf" : value == -.infinity ? "-Inf" : "\(value)")
    bytes.append(UInt8(ascii: "\n"))
  }

  private mutating func begin(_ labels: PrometheusLabels) {
    if isHeaderDue { header() }
    append(name)
    if !labels.bytes.isEmpty {
      bytes.append(UInt8(ascii: "{"))
      bytes.append(contentsOf: labels.bytes)
      bytes.append(UInt8(ascii: "}"))
    }
    bytes.append(UInt8(ascii: " "))
  }

  private mutating func header() {
    invariant(names.insert(name).inserted, "metric \(name) was started twice")
    isHeaderDue = false
    append("# HELP ")
    append(name)
    append(" ")
    for byte in help.utf8 {
      switch byte {
      case UInt8(ascii: "\\"): append("\\\\")
      case UInt8(ascii: "\n"): append("\\n")
      default: bytes.append(byte)
      }
    }
    append("\n# TYPE ")
    append(name)
    append(" ")
    append(type.rawValue)
    append("\n")
  }

  private mutating func append(_ text: String) { bytes.append(contentsOf: text.utf8) }

  static func isName(_ text: String) -> Bool {
    guard let first = text.utf8.first, !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains(first) else { return false }
    return text.utf8.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"): true
      case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: ":"): true
      default: false
      }
    }
  }
}

/// The labels of a sample. They are encoded once and can be used for several samples.
public struct PrometheusLabels: Sendable {
  var bytes: [UInt8] = []

  public init() {}

  public init(_ name: String, _ value: String) { add(name, value) }

  /// Adds another label at the end. The value may be any text.
  public func adding(_ name: String, _ value: String) -> PrometheusLabels {
    var longer = self
    longer.add(name, value)
    return longer
  }

  private mutating func add(_ name: String, _ value: String) {
    invariant(PrometheusWriter.isName(name) && !name.utf8.contains(UInt8(ascii: ":")), "\(name) is not a label's name")
    if !bytes.isEmpty { bytes.append(UInt8(ascii: ",")) }
    bytes.append(contentsOf: name.utf8)
    bytes.append(UInt8(ascii: "="))
    bytes.append(UInt8(ascii: "\""))
    for byte in value.utf8 {
      switch byte {
      case UInt8(ascii: "\\"): bytes += [UInt8(ascii: "\\"), UInt8(ascii: "\\")]
      case UInt8(ascii: "\""): bytes += [UInt8(ascii: "\\"), UInt8(ascii: "\"")]
      case UInt8(ascii: "\n"): bytes += [UInt8(ascii: "\\"), UInt8(ascii: "n")]
      default: bytes.append(byte)
      }
    }
    bytes.append(UInt8(ascii: "\""))
  }
}
