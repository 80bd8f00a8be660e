import Language
import Testing

private func found(_ kind: Entity.Kind, in text: String) -> [String] {
  Entity.all(in: text).filter { $0.kind == kind }.map(\.text)
}

@Test(
  arguments: [
    ("#Rain and (#sun), a#b ##two #straße_7! # #", ["Rain", "sun", "two", "straße_7"]),
    ("夏だ！＃海水浴。", ["海水浴"]), ("#スター・ウォーズ・ を見た", ["スター・ウォーズ"]), ("#col·legi·", ["col·legi"]),
    ("#کتاب\u{200c}خانه", ["کتاب\u{200c}خانه"]), ("#צה״ל", ["צה״ל"]), ("#मुंबई_बारिश।", ["मुंबई_बारिश"]),
    ("we are #1, room #２０ and #_", []), ("#2026年", ["2026年"]), ("❤️#love 1️⃣#first #️⃣key", ["love", "first"]),
    ("it&#x27;s C# time", []), ("#fun🎉 #sunℹ️", ["fun", "sun"]), ("\u{200f}#سلام", ["سلام"]),
    ("https://docs.example/a#setup docs.example/#b www.docs.example#c #real", ["real"]),
    ("ftp://docs.example/#a https://例.example/#b https://ada@docs.example/#c", []),
    ("#https://docs.example", []), ("#" + String(repeating: "a", count: 101), []),
    ("#a" + String(repeating: "\u{301}", count: 3000), []),
  ] as [(String, [String])])
func tagsBeginAndEndWhereReadersExpect(_ text: String, _ tags: [String]) { #expect(found(.tag, in: text) == tags) }

@Test(
  arguments: [
    ("@ada, (@grace_h) and @7.", ["ada", "grace_h", "7"]), ("ask @ada.lovelace...or @a-b-", ["ada.lovelace", "a-b"]),
    ("昨日＠kenjiと会った", ["kenji"]), ("@mina님 안녕", ["mina"]), ("@josé y @Мария", ["josé", "Мария"]),
    ("@田中さん", ["田中"]), ("@42さん", ["42"]), ("mail ada@example.org or josé@example.org", []),
    ("@민수님 @손님 @иван_ivan @ada_さん", ["민수", "손님", "иван_ivan", "ada_"]),
    ("@田中たろう @田中たろうさん @田中と会った @ケン太 @小明abc @иванivan", ["田中たろう", "田中たろう", "田中", "ケン太", "小明abc", "иванivan"]),
    ("@ada@example.org", []), ("meet @ noon, s*@t", []), ("RT@ada start@ada", ["ada"]),
    ("https://example.org/@ada", []), ("@did:plc:x1: ask @did: or @ada:bob", ["did:plc:x1", "did", "ada"]),
  ] as [(String, [String])])
func mentionsAreNotAddresses(_ text: String, _ handles: [String]) { #expect(found(.mention, in: text) == handles) }

@Test(
  arguments: [
    ("https://example.org/東京・大阪・ https://example.org/1–2", ["https://example.org/東京・大阪", "https://example.org/1–2"]),
    ("see https://example.org/a?b=c#d.", ["https://example.org/a?b=c#d"]),
    (
      "(https://example.org/wiki/Tea_(meal)), HTTP://EXAMPLE.ORG:8080!",
      ["https://example.org/wiki/Tea_(meal)", "HTTP://EXAMPLE.ORG:8080"]
    ),
    ("これhttps://example.orgです。https://example.org/茶。次", ["https://example.org", "https://example.org/茶"]),
    ("www.example.org, example.org/x but not file.txt, 1.5/2 or and/or", ["www.example.org", "example.org/x"]),
    (#"https://example.org/"onclick="x <https://example.org/a>"#, ["https://example.org/", "https://example.org/a"]),
    ("詳細はhttps://example.org/a/1をご覧 https://example.org/a에서", ["https://example.org/a/1", "https://example.org/a"]),
    ("Node.js/React, ASP.NET/C# or ok.yes/no at t.co/x", ["t.co/x"]),
    (
      "https://a.example/wiki/2024年 ’https://a.example/L’Été’",
      ["https://a.example/wiki/2024年", "https://a.example/L’Été"]
    ),
    ("example.org:8080/#top at 10:30/11:00", ["example.org:8080/#top"]),
    ("javascript:alert(1) data:text/html,x https:// ada@www.example.org", []),
  ] as [(String, [String])])
func linksEndBeforeThePunctuationOfTheirSentence(_ text: String, _ links: [String]) {
  #expect(found(.link, in: text) == links)
}

@Test func placesCountCodePoints() {
  let all = Entity.all(in: "🌧 #雨 @ada www.example.org")
  #expect(all.map(\.place) == [2..<4, 5..<9, 10..<25])
  #expect(all.last?.address == "https://www.example.org")
}

@Test(arguments: [
  ["#İzmir", "#izmir", "#IZMIR"], ["#ΚΑΙΡΟΣ", "#καιρός"], ["#ＮＢＡ", "＃nba"], ["#café", "#cafe\u{301}", "#CAFE"],
  ["#Straße", "#STRASSE"], ["#ｱﾆﾒ", "#アニメ"], ["#한국", "#\u{1112}\u{1161}\u{11ab}\u{1100}\u{116e}\u{11a8}"],
  ["#می\u{200c}روم", "#میروم"],
])
func spellingsOfATagCountOnce(_ spellings: [String]) {
  #expect(Entity.all(in: spellings.joined(separator: " ")).count == spellings.count)
  #expect(Entity.tags(in: spellings.joined(separator: " ")).count == 1)
}

/// Whatever a text has, the entities lie in it and in order, and FTS5 splits the terms only at their spaces.
@Test func anyTextIsSafe() {
  let pieces = [
    "#", "@", "＃", "a", "7", ".", "-", "/", ":", "http://", "www.", "(", ")", " ", "\u{301}", "\u{200d}", "\u{fe0f}",
    "・",
    "雨", "ก", "\u{e49}", "क", "🇩", "👩", "\"", "ﷺ", "½", "゛", "rt", "Ǆ", "ŉ", "*", "\u{20e3}", "ㅋ",
  ]
  var state: UInt64 = 1
  for _ in 0..<20_000 {
    let text = (0..<8).map { _ in
      state = state &* 6_364_136_223_846_793_005 &+ 1
      return pieces[Int(state >> 33) % pieces.count]
    }.joined()
    var end = 0
    for entity in Entity.all(in: text) {
      #expect(entity.place.lowerBound >= end && !entity.text.isEmpty, "\(text)")
      end = entity.place.upperBound
    }
    #expect(end <= text.unicodeScalars.count)
    let allowed = Array("abcdefghijklmnopqrstuvwxyz0123456789 \(Terms.signs)".utf8)
    #expect(Terms.ofPost(text).utf8.allSatisfy { $0 >= 0x80 || allowed.contains($0) }, "\(text)")
  }
}

@Test func aTextHasALimitedNumberOfEntities() {
  let full = String(repeating: "@a #b ", count: Entity.maximumCount / 2)
  #expect(!Entity.areTooMany(in: full) && Entity.areTooMany(in: full + "www.example.org"))
  #expect(Entity.all(in: full + full) == Entity.all(in: full))
  #expect(Entity.allMentions(in: full + full).count == Entity.maximumCount / 2)
}
