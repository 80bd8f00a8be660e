/// The kind of an option's value. Help and completion use it.
public enum ValueKind: Sendable, Equatable {
  /// `--name`, no value.
  case flag
  case text
  case integer
  case seconds
  case choice([String])
  case path
  case directory
  case keyValue
  /// The name of a topic or a group. Completion gets these names from the cluster.
  case topic
  case group
}

/// An option without its Swift type, for parsing, help and completion.
public struct OptionSpec: Sendable {
  public var name: String
  public var short: Character?
  public var kind: ValueKind
  /// The name of the value in help: `N`, `PATH`, `K=V`.
  public var placeholder: String
  /// The default in help. Nil if help shows none.
  public var defaultText: String?
  public var help: String
  /// Whether it can be given more than once.
  public var repeats: Bool
  public var isRequired: Bool
  /// Accepted, but not listed in help.
  public var isHidden: Bool
  /// Describes what is wrong with a value. Nil if it is valid.
  public var fault: @Sendable (String) -> String?
  /// Other spellings that work, such as `--from` or `-c`, because other tools use them. Help does not list them.
  public var aliases: [String] = []
  /// The heading under which help lists it.
  public var heading = "Options"
}

/// An option with a value of type `Value`. `arguments[option]` returns the parsed and checked value.
public struct Option<Value: Sendable>: Sendable {
  public var spec: OptionSpec
  let value: @Sendable ([String]) -> Value
}

extension Option where Value == Bool {
  /// `--name`: true when given.
  public static func flag(_ name: String, short: Character? = nil, help: String) -> Option {
    Option(
      spec: OptionSpec(
        name: name, short: short, kind: .flag, placeholder: "", defaultText: nil, help: help, repeats: false,
        isRequired: false, isHidden: false, fault: { _ in nil }),
      value: { !$0.isEmpty })
  }
}

extension Option where Value == String {
  public static func text(
    _ name: String, short: Character? = nil, _ placeholder: String = "TEXT", default fallback: String = "",
    kind: ValueKind = .text, help: String, showsDefault: Bool = true
  ) -> Option {
    Option(
      spec: OptionSpec(
        name: name, short: short, kind: kind, placeholder: placeholder,
        defaultText: fallback.isEmpty || !showsDefault ? nil : fallback, help: help, repeats: false, isRequired: false,
        isHidden: false,
        fault: { $0.isEmpty ? "must not be empty" : nil }),
      value: { $0.last ?? fallback })
  }

  /// One of a fixed set of words.
  public static func choice(
    _ name: String, short: Character? = nil, _ choices: [String], default fallback: String, help: String
  ) -> Option {
    Option(
      spec: OptionSpec(
        name: name, short: short, kind: .choice(choices), placeholder: choices.joined(separator: "|"),
        defaultText: fallback, help: help, repeats: false, isRequired: false, isHidden: false,
        fault: { choices.contains($0) ? nil : "must be one of \(choices.joined(separator: ", "))" }),
      value: { $0.last ?? fallback })
  }
}

extension Option where Value == Int {
  /// A whole number within `range`.
  public static func integer(
    _ name: String, short: Character? = nil, _ placeholder: String = "N", in range: ClosedRange<Int> = 0...Int.max,
    default fallback: Int, showsDefault: Bool = true, help: String
  ) -> Option {
    Option(
      spec: OptionSpec(
        name: name, short: short, kind: .integer, placeholder: placeholder,
        defaultText: showsDefault ? "\(fallback)" : nil, help: help, repeats: false, isRequired: false,
        isHidden: false,
        fault: { text in
          guard let number = Int(text) else { return "must be a whole number" }
          if range.contains(number) { return nil }
          return range.upperBound == .max
            ? "must be at least \(range.lowerBound)" : "must be between \(range.lowerBound) and \(range.upperBound)"
        }),
      value: { $0.last.flatMap { Int($0) } ?? fallback })
  }
}

extension Option where Value == Double {
  /// A time in seconds, fractions allowed.
  public static func seconds(
    _ name: String, short: Character? = nil, in range: ClosedRange<Double> = 0...1e9, default fallback: Double,
    help: String
  ) -> Option {
    Option(
      spec: OptionSpec(
        name: name, short: short, kind: .seconds, placeholder: "SECONDS",
        defaultText: Text.number(fallback), help: help, repeats: false,
        isRequired: false, isHidden: false,
        fault: { text in
          guard let number = Double(text), number.isFinite else { return "must be a number of seconds" }
          return range.contains(number)
            ? nil : "must be between \(Text.number(range.lowerBound)) and \(Text.number(range.upperBound))"
        }),
      value: { $0.last.flatMap { Double($0) } ?? fallback })
  }
}

extension Option where Value == [String] {
  /// An option that can be given more than once. Its value is the list of all values, in order.
  public static func repeated(
    _ name: String, short: Character? = nil, _ placeholder: String = "TEXT", kind: ValueKind = .text, help: String
  ) -> Option {
    Option(
      spec: OptionSpec(
        name: name, short: short, kind: kind, placeholder: placeholder, defaultText: nil, help: help, repeats: true,
        isRequired: false, isHidden: false,
        fault: { text in
          if kind == .keyValue, (text.firstIndex(of: "=").map { $0 == text.startIndex }) ?? true {
            return "must have the form name=value"
          }
          return text.isEmpty ? "must not be empty" : nil
        }),
      value: { $0 })
  }
}

extension Option {
  /// The same option, accepted but not listed in help.
  public func hidden() -> Option {
    var copy = self
    copy.spec.isHidden = true
    return copy
  }

  /// The same option, which also works in these spellings: `--from`, `-c`.
  public func alsoCalled(_ spellings: String...) -> Option {
    var copy = self
    copy.spec.aliases = spellings
    return copy
  }

  /// The same option, but required.
  public func required() -> Option {
    var copy = self
    copy.spec.isRequired = true
    copy.spec.defaultText = nil
    return copy
  }
}
