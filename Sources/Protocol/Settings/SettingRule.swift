/// The valid values of a setting: Kafka's types and ranges, with Kafka's error messages.
public enum SettingRule: Sendable {
  case boolean
  /// Whole numbers with 16, 32 or 64 bits. `besides` is an additional valid number outside of the range.
  case short(ClosedRange<Int64>)
  case int(ClosedRange<Int64>, besides: Int64? = nil)
  case long(ClosedRange<Int64>)
  /// A duration or a size. Every negative number means "without limit", and 0 is invalid.
  case unlimitedOrPositive
  case double(ClosedRange<Double>)
  case string
  /// The name of a Java class.
  case className
  /// A text that is never shown to anyone.
  case password
  case oneOf([String])
  case list
  case listOf([String])
  /// `partition:broker` pairs, or `*`.
  case throttledReplicas
  /// `latest`, `earliest`, or `by_duration:` with an ISO 8601 duration.
  case offsetReset
  /// `key=pattern` pairs that choose clients (KIP-714).
  case clientMatch

  /// Kafka's numbers for types, as in DescribeConfigs.
  public enum Kind: Int8, Sendable {
    case boolean = 1
    case string, int, short, long, double, list, `class`, password
  }

  public var kind: Kind {
    switch self {
    case .boolean: .boolean
    case .short: .short
    case .int: .int
    case .long, .unlimitedOrPositive: .long
    case .double: .double
    case .string, .oneOf, .offsetReset: .string
    case .className: .class
    case .password: .password
    case .list, .listOf, .throttledReplicas, .clientMatch: .list
    }
  }

  /// The error for an invalid value. `value` is the part of it that is wrong.
  struct Problem: Error {
    var value: String
    var reason: String
  }

  func parse(_ text: String) throws(Problem) -> SettingValue {
    let text = trim(text)
    func refuse(_ reason: String) -> Problem { Problem(value: text, reason: reason) }
    switch self {
    case .boolean:
      switch text.lowercased() {
      case "true": return .flag(true)
      case "false": return .flag(false)
      default: throw refuse("Expected value to be either true or false")
      }
    case .short(let range): return try number(text, Int16.self, "SHORT", range)
    case .int(let range, let other): return try number(text, Int32.self, "INT", range, besides: other)
    case .long(let range): return try number(text, Int64.self, "LONG", range)
    case .unlimitedOrPositive:
      let value = try number(text, Int64.self, "LONG", Int64.min...Int64.max)
      guard value != .number(0) else { throw refuse("Value must be unlimited (-1) or at least 1") }
      return value
    case .double(let range):
      guard let value = decimal(text) else { throw refuse("Not a number of type DOUBLE") }
      guard value >= range.lowerBound else { throw refuse("Value must be at least \(plain(range.lowerBound))") }
      guard value <= range.upperBound else { throw refuse("Value must be no more than \(plain(range.upperBound))") }
      return .fraction(value)
    case .string, .className, .password: return .text(text)
    case .oneOf(let values):
      guard values.contains(text) else {
        throw refuse("String must be one of: \(values.joined(separator: ", "))")
      }
      return .text(text)
    case .offsetReset:
      guard OffsetReset(text) != nil else {
        throw refuse("The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.")
      }
      return .text(text)
    case .list, .listOf, .throttledReplicas, .clientMatch: return .list(try items(text))
    }
  }

  /// The valid value nearest to an invalid one. Nil if there is none, for example for a word instead of a number.
  func nearest(to text: String) -> SettingValue? {
    let text = trim(text)
    switch self {
    case .short(let range), .int(let range, _), .long(let range):
      guard let number = saturated(text) else { return nil }
      return .number(min(max(number, range.lowerBound), range.upperBound))
    case .unlimitedOrPositive: return saturated(text).map { .number($0 == 0 ? 1 : $0) }
    case .double(let range):
      guard let number = decimal(text) else { return nil }
      return .fraction(min(max(number, range.lowerBound), range.upperBound))
    case .oneOf(let values): return values.first { $0.lowercased() == text.lowercased() }.map { .text($0) }
    case .listOf(let values):
      let known = SettingValue.items(text).filter(values.contains)
      return known.isEmpty ? nil : .list(known)
    default: return nil
    }
  }

  // MARK: numbers

  private func number<Width: FixedWidthInteger>(
    _ text: String, _: Width.Type, _ type: String, _ range: ClosedRange<Int64>, besides other: Int64? = nil
  ) throws(Problem) -> SettingValue {
    guard let value = Width(text).map({ Int64($0) }) else {
      throw Problem(value: text, reason: "Not a number of type \(type)")
    }
    if range.contains(value) || value == other { return .number(value) }
    let reason =
      if let other {
        "Value must be between \(range.lowerBound) and \(range.upperBound) or equal to \(other)"
      } else if value < range.lowerBound {
        "Value must be at least \(range.lowerBound)"
      } else {
        "Value must be no more than \(range.upperBound)"
      }
    throw Problem(value: text, reason: reason)
  }

  /// A whole number with any number of digits, limited to the range of 64 bits.
  private func saturated(_ text: String) -> Int64? {
    if let number = Int64(text) { return number }
    let digits = text.drop { $0 == "-" || $0 == "+" }
    guard !digits.isEmpty, text.utf8.count - digits.utf8.count <= 1, digits.utf8.allSatisfy({ (48...57).contains($0) })
    else { return nil }
    return text.hasPrefix("-") ? .min : .max
  }

  /// Rejects hexadecimal numbers, which Swift accepts. Java accepts them only with an exponent.
  private func decimal(_ text: String) -> Double? {
    guard !text.utf8.contains(where: { $0 | 32 == UInt8(ascii: "x") }), let number = Double(text) else { return nil }
    return number.isNaN ? nil : number
  }

  private func plain(_ number: Double) -> String {
    number == number.rounded() && abs(number) < 1e15 ? "\(Int64(number))" : "\(number)"
  }

  // MARK: texts and lists

  private func items(_ text: String) throws(Problem) -> [String] {
    let items = SettingValue.items(text)
    if items.contains("") { throw Problem(value: text, reason: "Values must not be empty") }
    switch self {
    case .listOf(let values):
      if let wrong = items.first(where: { !values.contains($0) }) {
        throw Problem(value: wrong, reason: "String must be one of: \(values.joined(separator: ", "))")
      }
    case .throttledReplicas:
      guard items == ["*"] || items.allSatisfy(isReplicaPair) else {
        throw Problem(
          value: text,
          reason: "Must be the literal '*' or a list of replicas in the following format: "
            + "[partitionId]:[brokerId],[partitionId]:[brokerId],...")
      }
    case .clientMatch:
      if let wrong = items.first(where: { !isClientPattern($0) }) {
        throw Problem(value: wrong, reason: "Illegal client matching pattern")
      }
    default: break
    }
    return items
  }

  private func isReplicaPair(_ text: String) -> Bool {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    return parts.count == 2 && parts.allSatisfy { Int32($0).map { $0 >= 0 } ?? false }
  }

  private func isClientPattern(_ text: String) -> Bool {
    let keys = [
      "client_instance_id", "client_id", "client_software_name", "client_software_version", "client_source_address",
      "client_source_port",
    ]
    let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    return parts.count == 2 && keys.contains(trim(String(parts[0]))) && !parts[1].isEmpty
  }
}
