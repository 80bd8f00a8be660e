import Wire

/// Why a broker cannot log in to other nodes. It travels beside its ``PowerReport``.
private struct LoginReport: WireStruct {
  var trouble = ""

  mutating func code(_ c: inout Coder) throws(DecodeError) { try c.string(&trouble) }
}

extension DescribeLogDirsResponse {
  /// Nil if nothing is wrong, and from Apache Kafka.
  package var loginTrouble: String? {
    get { (unknownTags[10_003] as [LoginReport]).first?.trouble }
    set { unknownTags[10_003] = newValue.map { [LoginReport(trouble: String($0.prefix(500)))] } ?? [LoginReport]() }
  }
}
