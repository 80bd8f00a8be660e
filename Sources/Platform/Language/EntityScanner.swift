import ICU

/// The grammar of tags, mentions and links.
struct EntityScanner {
  /// In code points. Longer ones are plain text, so their keys fit into any index.
  private static let longestTag = 100
  private static let longestHandle = 128

  private let text: [Unicode.Scalar]

  init(_ text: String) { self.text = Array(text.unicodeScalars) }

  /// A space beyond both ends.
  private subscript(place: Int) -> Unicode.Scalar { text.indices.contains(place) ? text[place] : " " }

  func entities(limit: Int = .max) -> [Entity] {
    var found: [Entity] = []
    var place = 0
    while place < text.count, found.count < limit {
      guard let (kind, end) = entity(at: place) else {
        place = endOfOtherAddress(at: place) ?? place + 1
        continue
      }
      let written = text[(kind == .link ? place : place + 1)..<end]
      found.append(Entity(kind: kind, place: place..<end, text: String(String.UnicodeScalarView(written))))
      if kind == .mention { found[found.count - 1].longerNames = longerNames(of: place + 1..<end) }
      place = end
    }
    return found
  }

  private func entity(at start: Int) -> (Entity.Kind, end: Int)? {
    switch text[start] {
    case "#", "＃": endOfTag(at: start).map { (.tag, $0) }
    case "@", "＠": endOfMention(at: start).map { (.mention, $0) }
    case let first where first.isASCIIAlphanumeric: endOfLink(at: start).map { (.link, $0) }
    default: nil
    }
  }

  private func end(from start: Int, while belongs: (Unicode.Scalar) -> Bool) -> Int {
    text[start...].firstIndex { !belongs($0) } ?? text.count
  }

  /// `word` is in lower case.
  private func has(_ word: String, at start: Int) -> Bool {
    word.utf8.enumerated().allSatisfy { offset, byte in
      let value = self[start + offset].value
      return value == byte || (65...90).contains(value) && value + 32 == byte
    }
  }

  /// The character before a place, without the invisible ones and the frame that emoji have.
  private func visible(before place: Int) -> Unicode.Scalar {
    text[..<place].last { $0.isASCII || !$0.isInvisible } ?? " "
  }

  // MARK: - Tags

  private func endOfTag(at start: Int) -> Int? {
    let before = visible(before: start)
    guard !Self.isInTag(before) || before == Self.keycap, before != "&", !self[start + 1].isMark else { return nil }
    var end = end(from: start + 1) { Self.isInTag($0) || Self.joinsTag($0) }
    while Self.joinsTag(text[end - 1]) { end -= 1 }
    let hasLetter = text[start..<end].contains(where: \.isLetter)
    return hasLetter && end - start - 1 <= Self.longestTag && !has("://", at: end) ? end : nil
  }

  private static let keycap: Unicode.Scalar = "\u{20e3}"

  private static func isInTag(_ scalar: Unicode.Scalar) -> Bool {
    if scalar.isASCII { return scalar.isASCIIAlphanumeric || scalar == "_" }
    switch scalar {
    // Hebrew, Tibetan and Japanese write some signs as parts of words.
    case "＿", "\u{5be}", "\u{5f3}", "\u{5f4}", "\u{f0b}", "\u{f0c}", "〃", "゛", "゜": return true
    default: return scalar.isLetter && !scalar.isPictograph || scalar.isMark || scalar.digit != nil
    }
  }

  /// Characters that belong to a tag only if more of it follows.
  private static func joinsTag(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar {
    case "\u{200c}", "\u{200d}", "\u{ad}", "·", "・", "･", "゠", "～", "〜": true
    default: false
    }
  }

  // MARK: - Mentions

  private func endOfMention(at start: Int) -> Int? {
    guard mayPrecedeMention(start) else { return nil }
    var last: Unicode.Scalar?
    var (place, isMixed) = (start, false)
    let isDID = has("did:", at: start + 1)
    var end = end(from: start + 1) { scalar in
      place += 1
      guard scalar.isLetter, scalar.script != .common else {
        return scalar.isLetter || scalar.isMark || scalar.digit != nil || scalar.isOne(of: isDID ? "_.-:%" : "_.-")
      }
      defer { last = scalar }
      // A handle may mix scripts, but ends where a sentence without spaces goes on.
      guard scalar.isUnspaced, place > start + 1 else { return true }
      if scalar.script == last?.script { return !isMixed || !beginsTitle(at: place) }
      isMixed = true
      return last?.isUnspaced == true && !beginsJapaneseSentence(at: place)
    }
    if let dots = (start..<end).first(where: { text[$0] == "." && self[$0 + 1] == "." }) { end = dots }
    while text[end - 1].isOne(of: ".-:") { end -= 1 }
    // Korean adds these titles to a name.
    if end - start > 3, text[end - 1] == "님" || text[end - 1] == "씨" { end -= 1 }
    let isWhole = !"@＠".unicodeScalars.contains(self[end]) && !has("://", at: end)
    let beginsWell = self[start + 1] != "." && self[start + 1] != "-" && !self[start + 1].isMark
    return isWhole && beginsWell && (1...Self.longestHandle).contains(end - start - 1) ? end : nil
  }

  /// Each costs a look-up.
  private static let mostLongerNames = 12

  /// The names that go on where `endOfMention` has taken letters without spaces for the rest of the sentence.
  private func longerNames(of name: Range<Int>) -> [String] {
    let first = self[name.upperBound].isOne(of: ".-") ? name.upperBound + 1 : name.upperBound
    guard !self[first].isASCII, self[first].isLetter, self[first].isUnspaced else { return [] }
    func isInWord(_ scalar: Unicode.Scalar) -> Bool { scalar.isLetter || scalar.digit != nil || scalar == "_" }
    func isSpaced(_ scalar: Unicode.Scalar) -> Bool { isInWord(scalar) && !scalar.isUnspaced }
    var names: [String] = []
    var end = first
    while end < min(text.count, name.lowerBound + Self.longestHandle), entity(at: end) == nil,
      isInWord(self[end]) || self[end].isMark || self[end].isOne(of: ".-")
    {
      let last = self[end]
      end += 1
      guard !self[end].isMark, !last.isOne(of: ".-"), !(isSpaced(last) && isSpaced(self[end])) else { continue }
      // Otherwise the handle `kenjiさん` would take the mentions of `kenji`.
      let added = String(String.UnicodeScalarView(text[first..<end]))
      if Self.particles.contains(added) || Self.afterNames.contains(added) || added == "님" || added == "씨" { continue }
      if names.count == Self.mostLongerNames { names.removeLast() }
      names.append(String(String.UnicodeScalarView(text[name.lowerBound..<end])))
    }
    return names.reversed()
  }

  /// Titles and greetings, which follow a name.
  private static let afterNames = [
    "さん", "くん", "ちゃん", "さま", "様", "君", "氏", "先生", "先輩", "こんにち", "こんばん", "おはよ", "おめでと", "ありがと", "よろしく", "お疲れ", "です",
  ]
  private static let particles: Set = ["は", "が", "を", "に", "へ", "と", "の", "も", "で", "や", "から", "より", "には", "とは", "って"]

  /// Tells `@田中さん` and `@田中と会った` from `@田中たろう`.
  private func beginsJapaneseSentence(at start: Int) -> Bool {
    let hiragana = text[start...].prefix(3).prefix { (0x3041...0x3096).contains($0.value) }
    return Self.particles.contains(String(String.UnicodeScalarView(hiragana))) || beginsTitle(at: start)
  }

  private func beginsTitle(at start: Int) -> Bool {
    Self.afterNames.contains { text[start...].starts(with: $0.unicodeScalars) }
  }

  /// False inside an e-mail address or a masked curse.
  private func mayPrecedeMention(_ start: Int) -> Bool {
    if has("rt", at: start - 2), !self[start - 3].isASCIIAlphanumeric { return true }
    let before = visible(before: start)
    if before.isASCII { return !before.isASCIIAlphanumeric && !before.isOne(of: "_!@#$%&*") }
    return before.isUnspaced || before == Self.keycap || !(before.isLetter || before.isMark || before == "＠")
  }

  // MARK: - Links

  /// A link begins with `http://`, `https://` or `www.`, or is a domain with a path.
  private func endOfLink(at start: Int) -> Int? {
    guard !self[start - 1].isASCIIAlphanumeric else { return nil }
    let scheme = has("https://", at: start) ? 8 : has("http://", at: start) ? 7 : 0
    guard scheme > 0 || !self[start - 1].isOne(of: "@._-/") else { return nil }
    var hostEnd = end(from: start + scheme) { scalar in
      if scalar.isASCII { return scalar.isASCIIAlphanumeric || scalar == "." || scalar == "-" || scalar == "_" }
      return scheme > 0 && (scalar.isLetter || scalar.isMark) && !scalar.isUnspaced
    }
    while hostEnd > start + scheme, text[hostEnd - 1] == "." { hostEnd -= 1 }
    guard hostEnd > start + scheme, self[hostEnd] != "@" else { return nil }
    var end = hostEnd
    if self[end] == ":", self[end + 1].digit != nil { end = self.end(from: end + 1) { $0.digit != nil } }
    guard scheme > 0 || isDomain(start..<hostEnd, hasPath: self[end] == "/") else { return nil }
    return self[end].isOne(of: "/?#") ? endOfPath(from: end) : end
  }

  /// Addresses with another scheme, a login or an unusual host are no links, but have no tags or mentions either.
  private func endOfOtherAddress(at start: Int) -> Int? {
    text[start] == ":" && has("://", at: start) ? max(start + 1, endOfPath(from: start)) : nil
  }

  private func isDomain(_ host: Range<Int>, hasPath: Bool) -> Bool {
    guard let dot = text[host].lastIndex(of: "."), host.upperBound - dot > 2 else { return false }
    if has("www.", at: host.lowerBound), dot > host.lowerBound + 3 { return true }
    // `Node.js/React`, `ASP.NET/C#` and `ok.yes/no` are words.
    let ending = text[dot + 1..<host.upperBound]
    guard hasPath, ending.allSatisfy({ ("a"..."z").contains($0) }) else { return false }
    let name = String(String.UnicodeScalarView(ending))
    return ending.count == 2 ? name != "js" && name != "ts" : Self.longEndings.contains(name)
  }

  /// The usual ones besides those of countries.
  private static let longEndings: Set = [
    "app", "art", "biz", "blog", "cat", "cloud", "club", "com", "dev", "edu", "example", "gle", "gov", "info", "int",
    "link", "live", "net", "news", "online", "org", "page", "shop", "site", "social", "store", "tech", "wiki", "xyz",
  ]

  /// The punctuation of the sentence around a link is not part of it.
  private func endOfPath(from start: Int) -> Int {
    func joins(_ scalar: Unicode.Scalar) -> Bool { ["・", "·", "–", "’", "\u{200c}"].contains(scalar) }
    // The title of an article may mix scripts.
    var (depth, previous, isUnspaced) = (0, self[start - 1], has("/wiki/", at: start))
    var end = end(from: start) { scalar in
      defer { previous = scalar }
      if !scalar.isASCII, scalar.isLetter, scalar.isUnspaced, !isUnspaced {
        // A sentence without spaces goes on right after a link. A path in its script begins after a sign.
        if previous.isASCIIAlphanumeric { return false }
        isUnspaced = true
      }
      guard scalar.isASCII else { return scalar.isLetter || scalar.isMark || scalar.isNumeral || joins(scalar) }
      if scalar == "(" || scalar == "[" { depth += 1 }
      if scalar == ")" || scalar == "]" { depth -= 1 }
      return depth >= 0 && scalar > " " && !scalar.isOne(of: "<>\"\\\u{7f}")
    }
    while end > start, text[end - 1].isOne(of: ".,:;!?'*#([") || joins(text[end - 1]) { end -= 1 }
    return end
  }
}

extension Unicode.Scalar {
  var isASCIIAlphanumeric: Bool { (48...57).contains(value) || (97...122).contains(value | 0x20) }

  /// `signs` are ASCII.
  fileprivate func isOne(of signs: StaticString) -> Bool {
    isASCII && signs.withUTF8Buffer { $0.contains(UInt8(value)) }
  }
}
