import ICU

/// Splits a text into the terms of a search index.
///
/// A term is a folded word or an emoji. In scripts without spaces it is one letter with its marks, and a word is found
/// as a phrase of these. So no dictionary decides where words end, and a search finds words of any length.
///
/// The only ASCII characters of a term are letters, digits and those in `signs`.
public struct Terms {
  public static let signs = "#_|."
  /// Stands between two runs of letters without spaces, so that no phrase reaches from one into the other.
  private static let gap = UInt8(ascii: "|")
  /// Follows each syllable in scripts with vowel signs. So the beginning of a word ends with a whole syllable.
  private static let syllableEnd = UInt8(ascii: ".")
  /// Longer words are cut.
  private static let longestBytes = 200

  private enum Kind { case word, unspaced, emoji }

  /// The terms, with a space before each.
  private var bytes: [UInt8] = []
  private var lastStart = 0
  private var lastKind = Kind.emoji

  /// The terms with spaces between them. Empty if there are none.
  public var text: String { String(decoding: bytes.dropFirst(), as: UTF8.self) }

  /// Whether a search with these terms should also find longer ones that begin with the last.
  public var lastMayBeBeginning: Bool {
    let last = String(decoding: bytes[lastStart...], as: UTF8.self).unicodeScalars.filter { $0 != "." }
    return switch lastKind {
    // A single letter is the beginning of too many words.
    case .word: last.count > 1
    // A search for a single consonant also finds it with vowel signs.
    case .unspaced: lastStart == 1 && last.count == 1 && last.allSatisfy(\.hasVowelSigns)
    case .emoji: false
    }
  }

  /// All terms by which a post is found: its words, and then its tags.
  public static func ofPost(_ text: String) -> String {
    var terms = Terms(words: text)
    for tag in Entity.tags(in: text) { terms.bytes += [UInt8(ascii: " ")] + term(of: tag).utf8 }
    return terms.text
  }

  /// The term that finds this tag and no other.
  public static func term(of tag: Entity) -> String {
    let key = tag.key.utf8.map { $0 >= 0x80 || Unicode.Scalar($0).isASCIIAlphanumeric ? $0 : UInt8(ascii: "_") }
    return "#" + String(decoding: key, as: UTF8.self)
  }

  public init(words text: String) {
    let scalars = Array(text.unicodeScalars)
    bytes.reserveCapacity(text.utf8.count + 32)
    var start = 0
    while start < scalars.count {
      let first = scalars[start]
      if !first.isASCII, first.isPictograph || first.isFlagLetter {
        start = addEmoji(scalars[start...])
      } else if let end = Self.endOfKeycap(at: start, in: scalars) {
        begin(.emoji)
        append(Self.keycap)
        append(first == "*" ? "_" : first)
        start = end
      } else if Self.isInWord(first), first.isASCII || !first.isMark {
        var end = start + 1
        while end < scalars.count, Self.isInWord(scalars[end]), Self.endOfKeycap(at: end, in: scalars) == nil {
          end += 1
        }
        addRun(scalars[start..<end])
        start = end
      } else {
        start += 1
      }
    }
  }

  private static let keycap: Unicode.Scalar = "\u{20e3}"

  /// Emoji such as 1️⃣ begin with a digit, `#` or `*`.
  private static func endOfKeycap(at start: Int, in scalars: [Unicode.Scalar]) -> Int? {
    let first = scalars[start]
    guard ("0"..."9").contains(first) || first == "#" || first == "*" else { return nil }
    let frame = scalars[(start + 1)...].prefix(2).firstIndex { $0 != "\u{fe0f}" }
    return frame.flatMap { scalars[$0] == keycap ? $0 + 1 : nil }
  }

  private static func isInWord(_ scalar: Unicode.Scalar) -> Bool {
    if scalar.isASCII { return scalar.isASCIIAlphanumeric }
    // Ukrainian and Uzbek have apostrophes that count as letters, but most people type the usual one.
    if scalar.isAlphabetic { return !scalar.isPictograph && scalar != "\u{2bc}" && scalar != "\u{2bb}" }
    return scalar.isMark || scalar.isNumeral || scalar.isInvisible
  }

  private mutating func begin(_ kind: Kind) {
    bytes.append(UInt8(ascii: " "))
    lastStart = bytes.count
    lastKind = kind
  }

  private mutating func append(_ scalar: Unicode.Scalar) {
    if bytes.count - lastStart < Self.longestBytes { UTF8.encode(scalar) { bytes.append($0) } }
  }

  /// Adds letters, digits and marks that have nothing else between them.
  private mutating func addRun(_ run: ArraySlice<Unicode.Scalar>) {
    if run.allSatisfy(\.isASCII) {
      begin(.word)
      for scalar in run.prefix(Self.longestBytes) { bytes.append(UInt8(truncatingIfNeeded: scalar.value) | 0x20) }
      return
    }
    // Nil between two terms.
    var open: Kind?
    var isInSyllable = false
    for scalar in Self.folded(run) {
      if !scalar.isASCII, scalar.isMark {
        if open != nil { append(scalar) }
        continue
      }
      if isInSyllable { append(Unicode.Scalar(Self.syllableEnd)) }
      isInSyllable = false
      guard Self.isInWord(scalar) else {
        open = nil
        continue
      }
      let kind: Kind = scalar.isUnspaced ? .unspaced : .word
      if kind == .unspaced, open == nil, lastKind == .unspaced { bytes += [UInt8(ascii: " "), Self.gap] }
      if kind == .unspaced || open != .word { begin(kind) }
      open = kind
      append(scalar)
      isInSyllable = kind == .word && !scalar.isASCII && scalar.hasVowelSigns
    }
    if isInSyllable { append(Unicode.Scalar(Self.syllableEnd)) }
  }

  /// Single Korean letters, as in ㅋㅋㅠㅠ, stay as they are. Folding would join them into syllables.
  private static func folded(_ run: ArraySlice<Unicode.Scalar>) -> [Unicode.Scalar] {
    var (rest, folded) = (run, [Unicode.Scalar]())
    while !rest.isEmpty {
      let part = rest.prefix { !(0x3131...0x3163).contains($0.value) }
      folded += Spelling.folded(String(String.UnicodeScalarView(part))).unicodeScalars
      folded += rest.dropFirst(part.count).prefix(1)
      rest = rest.dropFirst(part.count + 1)
    }
    return folded
  }

  /// Adds the first emoji, without skin tones and selectors of style. Returns the place after it.
  private mutating func addEmoji(_ rest: ArraySlice<Unicode.Scalar>) -> Int {
    begin(.emoji)
    var place = rest.startIndex + 1
    append(rest[rest.startIndex])
    if rest[rest.startIndex].isFlagLetter, place < rest.endIndex, rest[place].isFlagLetter {
      append(rest[place])
      return place + 1
    }
    while place < rest.endIndex {
      let scalar = rest[place]
      // The flags of regions, such as Wales, are spelled with invisible letters.
      if (0xe0020...0xe007f).contains(scalar.value) || scalar.isPictograph && rest[place - 1] == "\u{200d}" {
        append(scalar)
      } else if !scalar.isSkinTone, !["\u{200d}", "\u{fe0e}", "\u{fe0f}"].contains(scalar) {
        break
      }
      place += 1
    }
    return place
  }
}
