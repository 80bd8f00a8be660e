/// The characters that one place of a pattern accepts.
struct ScalarSet: Sendable {
  /// A range, a named class, or Unicode's categories.
  struct Part: Sendable {
    var ranges: [ClosedRange<Unicode.Scalar>] = []
    var categories: [Unicode.GeneralCategory] = []
    var isNegated = false

    func contains(_ scalar: Unicode.Scalar) -> Bool { contains(anyOf: CollectionOfOne(scalar)) }

    fileprivate func contains(anyOf forms: some Sequence<Unicode.Scalar>) -> Bool {
      isNegated
        != forms.contains { scalar in
          ranges.contains { $0.contains(scalar) } || categories.contains { $0 == scalar.properties.generalCategory }
        }
    }
  }

  private let parts: [Part]
  private let isNegated: Bool
  private let ignoresCase: Bool

  init(_ parts: [Part], isNegated: Bool = false, ignoresCase: Bool = false) {
    (self.parts, self.isNegated, self.ignoresCase) = (parts, isNegated, ignoresCase)
  }

  func contains(_ scalar: Unicode.Scalar, work: inout Int) -> Bool {
    work -= parts.count
    guard ignoresCase else { return isNegated != parts.contains { $0.contains(scalar) } }
    work -= 20
    let cases = [scalar.properties.lowercaseMapping, scalar.properties.uppercaseMapping].map(\.unicodeScalars)
    let forms = [scalar] + cases.filter { $0.count == 1 }.joined()
    return isNegated != parts.contains { $0.contains(anyOf: forms) }
  }

  static let word = Part(ranges: ["0"..."9", "A"..."Z", "_"..."_", "a"..."z"])

  /// `\d`, `\s` and `\w`.
  static let shorthands: [Unicode.Scalar: Part] = [
    "d": Part(ranges: ["0"..."9"]), "s": Part(ranges: ["\t"..."\n", "\u{C}"..."\r", " "..." "]), "w": word,
  ]

  /// `[:alpha:]` and the like.
  static let named: [String: [ClosedRange<Unicode.Scalar>]] = [
    "alnum": ["0"..."9", "A"..."Z", "a"..."z"], "alpha": ["A"..."Z", "a"..."z"], "ascii": ["\0"..."\u{7F}"],
    "blank": ["\t"..."\t", " "..." "], "cntrl": ["\0"..."\u{1F}", "\u{7F}"..."\u{7F}"], "digit": ["0"..."9"],
    "graph": ["!"..."~"], "lower": ["a"..."z"], "print": [" "..."~"],
    "punct": ["!"..."/", ":"..."@", "["..."`", "{"..."~"], "space": ["\t"..."\r", " "..." "], "upper": ["A"..."Z"],
    "word": word.ranges, "xdigit": ["0"..."9", "A"..."F", "a"..."f"],
  ]

  /// `\p{Lu}`, or `\pL` for all letters. Swift knows no scripts, so `\p{Greek}` is not among them.
  static func unicodeClass(_ name: String) -> Part? {
    if name == "Any" { return Part(isNegated: true) }
    let found = categories.filter { $0.key == name || $0.key.prefix(1) == name }.map(\.value)
    return found.isEmpty ? nil : Part(categories: found)
  }

  private static let categories: [String: Unicode.GeneralCategory] = [
    "Cc": .control, "Cf": .format, "Co": .privateUse, "Cs": .surrogate, "Ll": .lowercaseLetter, "Lm": .modifierLetter,
    "Lo": .otherLetter, "Lt": .titlecaseLetter, "Lu": .uppercaseLetter, "Mc": .spacingMark, "Me": .enclosingMark,
    "Mn": .nonspacingMark, "Nd": .decimalNumber, "Nl": .letterNumber, "No": .otherNumber, "Pc": .connectorPunctuation,
    "Pd": .dashPunctuation, "Pe": .closePunctuation, "Pf": .finalPunctuation, "Pi": .initialPunctuation,
    "Po": .otherPunctuation, "Ps": .openPunctuation, "Sc": .currencySymbol, "Sk": .modifierSymbol, "Sm": .mathSymbol,
    "So": .otherSymbol, "Zl": .lineSeparator, "Zp": .paragraphSeparator, "Zs": .spaceSeparator,
  ]
}
