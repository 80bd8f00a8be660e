import Database
import Feeds
import SQLiteResults
import Sinks
import Social
import Testing

@Test(arguments: Store.allCases) func aSearchFindsTheWordInEveryScriptAndSpelling(_ store: Store) throws {
  let world = try World(store)
  let cases: [(text: String, queries: [String])] = [
    ("来週は大阪で新しいMacを買います", ["大阪", "阪", "mac", "新しいmac", "ます"]), ("我在咖啡馆看书", ["咖啡馆", "书"]),
    ("เช้านี้กินข้าวเหนียว", ["ข้าว", "เหนียว", "ก"]), ("내일 학교에서 만나요", ["학교", "교"]), ("ខ្ញុំចូលចិត្តកាហ្វេ", ["កាហ្វេ"]),
    ("ＬＡＮ ｹｰﾌﾞﾙ", ["lan", "ケーブル"]), ("قَرَأْتُ الكِتَـــاب ٢٠٢٦", ["الكتاب", "قرات", "2026"]), ("שָׁלוֹם", ["שלום"]),
    ("KIRMIZI İnek", ["kırmızı", "inek"]), ("Vie\u{323}\u{302}t Đức", ["Việt", "viet duc"]),
    ("Łódź, Straße", ["lodz", "STRASSE"]),
    ("ΘΆΛΑΣΣΕΣ", ["θαλασσες"]), ("Ёлка", ["елка"]), ("か\u{3099}っこう", ["がっこう"]),
    ("𝐛𝐨𝐥𝐝 co\u{ad}operate", ["bold", "cooperate"]),
    ("🎂party👍🏽 ❤️ 🇵🇹", ["party", "🎂", "👍", "❤", "🇵🇹"]), ("می\u{200c}خواهم", ["میخواهم", "مي\u{200c}خواهم"]),
    ((1...12).map { "#t\($0)x" }.joined(separator: " "), ["#t12x", "＃T1X"]), ("नमस्ते दुनिया", ["दुनिया", "दुनि"]),
    ("Oʻzbekiston", ["O'zbekiston"]), ("ज़िंदगी", ["जिंदगी"]), ("المدرسة", ["المدرسه"]),
    ("좋아ㅋㅋㅠㅠ", ["ㅋㅋ", "ㅠㅠ", "좋아"]), ("мʼяч", ["м'яч"]), ("key#️⃣*️⃣ 15️⃣", ["#️⃣", "*️⃣", "5\u{20e3}", "key"]),
  ]
  for (text, _) in cases { try world.add(1, .post(text: text)) }
  for (text, queries) in cases {
    for query in queries { #expect(try world.search(query) == [text], "\(query)") }
  }
  #expect(try world.differences() == [])
}

@Test(
  arguments: [
    ("कल आना", "कला देखो", "कल"), ("मेरा फूल", "मीठा फल", "फूल"), ("பல் வலி", "பால் குடி", "பல்"), ("ป่าสวย", "ป้าสวย", "ป่า"),
    ("かきを食べる", "かぎを探す", "かき"), ("мой дом", "мои дома", "мой"), ("京都へ行く", "東京、都会です", "京都"),
    ("pet 🐈", "pet 🐕", "pet 🐈"), ("🐈", "🐈‍⬛", "🐈"), ("🇩🇪", "🇮🇩🇪🇸", "🇩🇪"), ("#york", "#new_york york #yorkshire", "#york"),
    ("#road_trip", "#road #trip", "#road_trip"), ("#東京", "#東京都 東京", "#東京"),
    ("#setup", "https://a.example/#setup", "#setup"), ("step 1️⃣", "step 1", "1️⃣"),
  ], Store.allCases)
func aSearchFindsNoOtherWord(_ texts: (String, String, String), _ store: Store) throws {
  let (world, (text, other, query)) = (try World(store), texts)
  for text in [text, other] { try world.add(1, .post(text: text)) }
  #expect(try world.search(query) == [text])
}

@Test(arguments: Store.allCases) func commentsAreFoundByTheirWords(_ store: Store) throws {
  let world = try World(store)
  let post = try world.add(1, .post(text: "Where shall we eat?"))
  let comment = try world.add(2, .comment(post, text: "In the park #picnic"))
  #expect(try world.reader.feeds.search("#picnic", limit: 5).items.map(\.about) == [post])
  #expect(try world.search("from:2") == [] && world.search("From:2 park").count == 1 && world.search("").count == 1)
  try world.add(2, .delete(comment))
  #expect(try world.search("#picnic") == [])
}

@Test(arguments: Store.allCases) func authorsAreFoundByIDOrHandle(_ store: Store) throws {
  let world = try World(store)
  for name in ["ada", "Ada", "ada.l", "007", "7", "did:plc:x"] { try world.add(user(name), .post(text: "by \(name)")) }
  for name in ["ada", "Ada", "007", "7", "did:plc:x"] { #expect(try world.search("from:\(name)") == ["by \(name)"]) }
  try world.add(7, .profile([.handle: "Seven"]))
  #expect(try world.search("from:@seven") == ["by 7"] && world.search("from:7 *") == [])
}

@Test(arguments: Store.allCases) func latePostsStandAtTheirOwnTime(_ store: Store) throws {
  let world = try World(store)
  let late = world.event(1, .post(text: "rain one"))
  world.wait(hours: 5)
  try world.add(1, .post(text: "rain two"))
  try world.send(late)
  #expect(try world.search("rain") == ["rain two", "rain one"])
}

@Test func anotherVersionOfICUHidesNoPost() throws {
  let world = try World(.files)
  let post = try world.add(2, .post(text: "雨の日"))
  let partition = PartitionName(.userActions, 0)
  try Connection(path: world.folder.path + "/search-index/user-actions-0.1.db", .write)
    .execute("UPDATE doc SET terms = 'other @2'; UPDATE spelling SET version = 'older'")
  #expect(try world.search("雨") == [])
  // The log has nothing from which the index could be rebuilt.
  let file = try PartitionFile.claim(
    .searchIndex, of: partition, counts: .init(userActions: 2, contentInteractions: 2, systemEvents: 2), log: 1..<1,
    in: world.folder.path)
  #expect(try world.search("雨") == ["雨の日"] && world.search("other") == [])
  let deletion = LogRecord(offset: 1, timestamp: world.now, value: world.event(2, .delete(post)).json)
  #expect(try file.apply([deletion]) == .applied && world.search("雨") == [])
}

@Test(arguments: Store.allCases) func spellingsOfATagAreOneTrend(_ store: Store) throws {
  let world = try World(store)
  for (person, tag) in zip(users(1...6), ["#İzmir", "#izmir", "#IZMIR", "＃ｉｚｍｉｒ", "#Izmír", "#izmi\u{301}r"]) {
    try world.add(person, .post(text: tag))
    try world.add(9, .post(text: tag + "2"))
  }
  let trends = try world.reader.trends(minutes: 5, now: world.now)
  #expect(trends.map(\.tag) == ["izmir"] && trends.map(\.people) == [6])
}

@Test func aBatchThatSeveralThreadsWriteIsIndexedWhole() throws {
  let world = try World(.files)
  try world.send(together: users(1...10_000).map { world.event($0, .post(text: "Café 大阪 w\($0)x")) })
  for number in [1, 2, 3, 9999, 10_000] { #expect(try world.search("w\(number)x") == ["Café 大阪 w\(number)x"]) }
  #expect(try world.differences() == [])
}
