import Wire

/// Why a broker cannot authenticate to other nodes. It travels beside its ``PowerReport``.
private struct LoginReport: WireStruct {
  var failure = ""

  mutating func code(_ c: inout Coder) throws(DecodeError) { try c.string(&failure) }
}

extension DescribeLogDirsResponse {
  /// Nil if nothing is wrong, and from Apache Kafka.
  package var authenticationError: String? {
    get { (unknownTags[10_003] as [LoginReport]).first?.failure }
    set { unknownTags[10_003] = newValue.map { [LoginReport(failure: String($0.prefix(500)))] } ?? [LoginReport]() }
  }
}
