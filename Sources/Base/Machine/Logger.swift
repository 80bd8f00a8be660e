/// How important a log line is.
public enum LogLevel: Int, Sendable, Comparable, CaseIterable {
  case debug, info, warn, error

  public static func < (a: LogLevel, b: LogLevel) -> Bool { a.rawValue < b.rawValue }

  public init?(_ name: String) {
    guard let level = LogLevel.allCases.first(where: { "\($0)" == name.lowercased() }) else { return nil }
    self = level
  }
}

/// Writes structured log lines, one for each event: level, node, event, fields. The machine adds the time.
///
/// Safe from any thread.
public struct Logger: Sendable {
  public var level: LogLevel
  private let prefix: String
  private let write: @Sendable (String) -> Void

  public init(level: LogLevel = .info, node: Int32, _ write: @escaping @Sendable (String) -> Void) {
    self.write = write
    self.level = level
    prefix = "node=\(node)"
  }

  public func debug(_ event: String, _ fields: @autoclosure () -> String = "") { log(.debug, event, fields) }
  public func info(_ event: String, _ fields: @autoclosure () -> String = "") { log(.info, event, fields) }
  public func warn(_ event: String, _ fields: @autoclosure () -> String = "") { log(.warn, event, fields) }
  public func error(_ event: String, _ fields: @autoclosure () -> String = "") { log(.error, event, fields) }

  private func log(_ level: LogLevel, _ event: String, _ fields: () -> String) {
    guard level >= self.level else { return }
    let details = fields()
    let name = "\(level)".uppercased()
    let padded = name.count < 5 ? name + String(repeating: " ", count: 5 - name.count) : name
    write("\(padded) \(prefix) \(event)\(details.isEmpty ? "" : " ")\(details)")
  }
}
