/// Prometheus's JMX exporter: an agent in the JVM that adds a `/metrics` page to Apache Kafka's brokers.
///
/// The user must put the jar into `KAFKA_HOME/agent`. The rules are in `deploy/jmx-exporter.yml` of this project, and
/// give Kafka's metrics the same names as ours.
struct MetricsAgent: Sendable, Equatable {
  let jar: String
  let rules: String

  /// Nil if the jar or the rules are missing, or if a path has a space, because Kafka's scripts would split the option.
  init?(home: String, rules: String? = Self.rulesFile()) {
    let directory = "\(home)/agent"
    let jars = (LocalFiles.names(in: directory) ?? [])
      .filter { $0.hasPrefix("jmx_prometheus_javaagent") && $0.hasSuffix(".jar") }
    guard let name = jars.max(), let rules else { return nil }
    let jar = "\(directory)/\(name)"
    guard !jar.contains(where: \.isWhitespace), !rules.contains(where: \.isWhitespace) else { return nil }
    self.jar = jar
    self.rules = rules
  }

  /// The JVM option that serves the metrics on this port of loopback.
  func option(port: Int) -> String { "-javaagent:\(jar)=127.0.0.1:\(port):\(rules)" }

  /// The rules in `deploy/` of the source tree, or in `share/streamsocial` of an installation. Nil if there is neither.
  static func rulesFile() -> String? {
    guard let executable = try? LocalFiles.ownExecutable() else { return nil }
    var directory = executable[...]
    while let slash = directory.lastIndex(of: "/"), slash != directory.startIndex {
      directory = directory[..<slash]
      for name in ["deploy/jmx-exporter.yml", "share/streamsocial/jmx-exporter.yml"] {
        let path = "\(directory)/\(name)"
        if LocalFiles.exists(path) { return path }
      }
    }
    return nil
  }
}
