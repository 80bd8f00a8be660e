import Primitives

/// Writes the posts and comments of simulated people, each in their own language.
struct Sentences: Sendable {
  /// A post tells when something happened, what it was, and what its author thinks of it.
  let times: [String]
  /// With the tag that goes with each.
  let deeds: [(words: String, tag: String)]
  let thoughts: [String]
  let replies: [String]
  /// What stands between two parts: nothing in Japanese and Chinese.
  var space = " "

  private static let emoji = ["🙂", "😅", "🎉", "✨", "❤️", "👍", "🙌", "😂"]

  func post(_ random: inout RandomSource) -> String {
    let deed = random.favourite(of: deeds)
    var text = random.pick(times) + space + deed.words + space + random.pick(thoughts)
    if random.chance(0.25) { text += " " + random.pick(Self.emoji) }
    if random.chance(0.05) { text += " https://example.org/notes/\(random.next() % 10_000)" }
    if random.chance(0.5) { text += " #" + deed.tag }
    return text
  }

  /// `handle` is that of the post's author.
  func comment(to handle: String, _ random: inout RandomSource) -> String {
    let text = (random.chance(0.15) ? "@\(handle) " : "") + random.pick(replies)
    return random.chance(0.3) ? text + " " + random.pick(Self.emoji) : text
  }
}

extension RandomSource {
  /// `list` must not be empty.
  mutating func pick<Element>(_ list: [Element]) -> Element { list[Int(next() % UInt64(list.count))] }

  /// The first elements are far more likely than the last.
  mutating func favourite<Element>(of list: [Element]) -> Element {
    list[Int(min(next() % UInt64(list.count), next() % UInt64(list.count)))]
  }
}

extension Sentences {
  static let english = Sentences(
    times: [
      "This morning", "Today", "After work", "Last night", "On the way home", "Over the weekend", "At lunch",
      "For the first time in years", "Just now", "Yesterday",
    ],
    deeds: [
      ("I got caught in the rain without a coat.", "rain"), ("we watched the match in a packed pub.", "football"),
      ("I heard a street band that was better than any concert.", "music"),
      ("I found a tiny place with wonderful coffee.", "coffee"), ("I took forty photos of one heron.", "photo"),
      ("I picked the first tomatoes from the garden.", "garden"), ("I missed the train by ten seconds.", "train"),
      ("I finished a book that I began in spring.", "reading"), ("we walked up the mountain in fog.", "hiking"),
      ("I baked bread, and it actually rose.", "baking"), ("the cat slept on my keyboard for an hour.", "cats"),
      ("I cycled along the river to the old bridge.", "cycling"), ("I fixed a bug by deleting code.", "programming"),
      ("we played board games until the candles burned down.", "games"),
    ],
    thoughts: [
      "Would do it again.", "Best part of my week.", "Tell me I am not the only one.", "No regrets.",
      "I am still smiling about it.", "That was not the plan.", "Small things, really.", "Who is in next time?",
      "I need a nap now.", "More of this, please.", "My friends do not believe me.", "What a day.",
    ],
    replies: [
      "That sounds lovely!", "Same here, every single time.", "Where was this?", "Pictures, please.",
      "Count me in next time.", "This made my day.", "Ha, I can imagine.", "Well done!", "I needed to read this today.",
      "You have to tell me the whole story.",
    ])

  static let spanish = Sentences(
    times: ["Esta mañana", "Hoy", "Después del trabajo", "Anoche", "El domingo"],
    deeds: [
      ("me pilló la lluvia sin paraguas.", "lluvia"), ("vimos el partido con los vecinos.", "fútbol"),
      ("encontré un café buenísimo junto al mercado.", "café"), ("hice mi primera tortilla.", "cocina"),
      ("caminamos hasta el faro.", "paseo"), ("terminé una novela larguísima.", "libros"),
    ],
    thoughts: ["Lo repetiría.", "¡Qué día!", "Todavía me estoy riendo.", "No era el plan.", "¿Quién se apunta?"],
    replies: ["¡Qué bien suena!", "¿Dónde fue?", "A mí me pasa igual.", "Quiero fotos.", "¡Me apunto!"])

  static let german = Sentences(
    times: ["Heute früh", "Gestern Abend", "Nach der Arbeit", "Am Wochenende", "Vorhin"],
    deeds: [
      ("bin ich ohne Schirm in den Regen geraten.", "Regen"), ("haben wir das Spiel im Garten geschaut.", "Fußball"),
      ("habe ich Käsekuchen gebacken.", "backen"), ("war der Zug tatsächlich pünktlich.", "Bahn"),
      ("sind wir um den See gewandert.", "wandern"), ("habe ich drei Bücher gekauft.", "Bücher"),
    ],
    thoughts: [
      "Gern wieder.", "Was für ein Tag!", "So war das nicht geplant.", "Ich grinse immer noch.", "Schön war's.",
    ],
    replies: ["Klingt großartig!", "Wo war das?", "Geht mir genauso.", "Fotos, bitte!", "Nächstes Mal bin ich dabei."])

  static let japanese = Sentences(
    times: ["今朝は", "今日は", "仕事の後、", "週末は", "久しぶりに"],
    deeds: [
      ("傘を忘れて雨に降られました。", "雨"), ("駅前の喫茶店でコーヒーを飲みました。", "コーヒー"),
      ("川沿いをゆっくり散歩しました。", "散歩"), ("家でカレーを作りました。", "料理"), ("猫の写真をたくさん撮りました。", "猫"),
      ("図書館で小説を借りました。", "読書"),
    ],
    thoughts: ["いい一日でした。", "予定にはなかったけど。", "まだ笑っています。", "少し疲れました。", "皆さんはどうですか？"],
    replies: ["いいですね！", "どこですか？", "私も同じです。", "写真が見たいです。", "次は誘ってください。"], space: "")

  static let arabic = Sentences(
    times: ["هذا الصباح", "اليوم", "بعد العمل", "مساء أمس", "في عطلة الأسبوع"],
    deeds: [
      ("مشيت تحت المطر بلا مظلة.", "مطر"), ("شربت أطيب قهوة في المدينة.", "قهوة"),
      ("شاهدنا المباراة مع الجيران.", "كرة_القدم"), ("أنهيت رواية طويلة.", "كتب"), ("ذهبنا إلى البحر.", "بحر"),
    ],
    thoughts: ["يا له من يوم!", "سأكررها بالتأكيد.", "لم يكن هذا في الخطة.", "من يأتي في المرة القادمة؟"],
    replies: ["ما أجمل هذا!", "أين كان ذلك؟", "وأنا أيضاً.", "نريد صوراً!", "أحسنت!"])

  static let hindi = Sentences(
    times: ["आज सुबह", "आज", "काम के बाद", "कल शाम", "रविवार को"],
    deeds: [
      ("अचानक तेज़ बारिश हो गई।", "बारिश"), ("दोस्तों के साथ चाय पी।", "चाय"), ("हमने छत पर मैच देखा।", "क्रिकेट"),
      ("मैंने पहली बार खीर बनाई।", "खाना"), ("एक अच्छी किताब पूरी की।", "किताब"),
    ],
    thoughts: ["मज़ा आ गया!", "क्या दिन था!", "यह तो सोचा ही नहीं था।", "अगली बार कौन आएगा?"],
    replies: ["बहुत बढ़िया!", "यह कहाँ हुआ?", "मेरे साथ भी ऐसा ही होता है।", "फ़ोटो दिखाइए!"])
}
