/// A tag, mention or link in a text.
public struct Entity: Equatable, Sendable {
  public enum Kind: String, Sendable { case tag, mention, link }

  /// The most entities of a text. Gateways refuse more, and in an imported or older text the rest is plain text.
  public static let maximumCount = 100

  public var kind: Kind
  /// Its place in the text, with the `#` or `@`, counted in Unicode code points.
  public var place: Range<Int>
  /// As it was written, without the `#` or `@`.
  public var text: String
  /// The longer names that a mention may mean, the longest first. In a script without spaces, only the handles that
  /// exist can tell `@sun花园` from `@sun你好`.
  package var longerNames: [String] = []

  /// The same mention with one of its `longerNames`.
  package func extended(to name: String) -> Entity {
    guard !longerNames.isEmpty else { return self }
    return Entity(kind: kind, place: place.lowerBound..<place.lowerBound + 1 + name.unicodeScalars.count, text: name)
  }

  /// The key under which the mentions of a name with this key are stored: `sun` for `sun花园`.
  package static func storedKey(for key: String) -> String {
    guard key.utf8.contains(where: { $0 >= 0x80 }), let mention = allMentions(in: "@" + key).first else { return key }
    return mention.longerNames.isEmpty ? key : mention.key
  }

  /// The entities of a text in their order, up to `maximumCount`. They do not overlap.
  public static func all(in text: String) -> [Entity] { first(maximumCount, in: text) }

  public static func areTooMany(in text: String) -> Bool {
    // An entity has at least two bytes, so most texts need no scan.
    text.utf8.count > 2 * maximumCount && first(maximumCount + 1, in: text).count > maximumCount
  }

  private static func first(_ count: Int, in text: String) -> [Entity] {
    // A link has a slash, or begins with `www.`.
    var previous: UInt8 = 0
    let mayHaveLink = text.utf8.contains { byte in
      defer { previous = byte }
      return byte == UInt8(ascii: "/") || byte == UInt8(ascii: ".") && previous | 0x20 == UInt8(ascii: "w")
    }
    guard mayHaveLink || mayHave("#", text) || mayHave("@", text) else { return [] }
    return EntityScanner(text).entities(limit: count)
  }

  /// The tags of a text, each once.
  public static func tags(in text: String) -> [Entity] { mayHave("#", text) ? distinct(.tag, in: text) : [] }

  /// The mentions of a text, each once.
  public static func mentions(in text: String) -> [Entity] { mayHave("@", text) ? distinct(.mention, in: text) : [] }

  /// The mentions of a text in all their spellings, which may be the ids of different users.
  public static func allMentions(in text: String) -> [Entity] {
    mayHave("@", text) ? all(in: text).filter { $0.kind == .mention } : []
  }

  /// The same for all spellings of a tag or a handle.
  public var key: String { Self.key(of: text) }

  /// A tag's spelling for trends: in lower case, with its accents.
  public var shown: String { Spelling.shown(text) }

  /// Folding can make a name many times longer. The key is cut, so that it fits into any index.
  public static func key(of name: String) -> String {
    var key = String.UnicodeScalarView(Spelling.folded(name).unicodeScalars.prefix(512))
    while String(key).utf8.count > 512 { key.removeLast() }
    return String(key)
  }

  /// A link's address. Text such as `www.example.org` has no scheme.
  public var address: String {
    let start = text.prefix(8).lowercased()
    return start.hasPrefix("http://") || start == "https://" ? text : "https://" + text
  }

  /// The full-width signs begin with the byte 0xef.
  private static func mayHave(_ sign: Unicode.Scalar, _ text: String) -> Bool {
    text.utf8.contains { $0 == UInt8(ascii: sign) || $0 == 0xef }
  }

  private static func distinct(_ kind: Kind, in text: String) -> [Entity] {
    var keys: Set<String> = []
    return EntityScanner(text).entities().filter { $0.kind == kind && keys.insert($0.key).inserted }
  }
}
