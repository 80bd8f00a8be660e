import Language
import Testing

@Test(arguments: [
  ("peña", "una PEN\u{303}A", true), ("peña", "una pena, señor", false), ("pena", "una peña", true),
  ("får", "min far", false),
  ("łodz", "Łódź", true), ("bạn", "bán", false), ("café", "cafe", true), ("#españa from:@toño", "#espana", true),
])
func whoTypesALetterOfItsOwnMeansIt(_ search: String, _ text: String, _ isFound: Bool) {
  #expect(OwnLetters(inSearch: search).areIn(text) == isFound)
}

@Test(arguments: [
  ("má", "nhưng mà", false), ("má", "con ma", false), ("má", "MA\u{301} tôi", true), ("ma", "mà", true),
  ("mã", "má", false), ("bán", "bàn", false), ("má tôi", "mà máy tôi", false), ("tôi má", "máy tôi", true),
  ("hòa", "hoà bình", true), ("thuỷ", "thủy", true), ("bão", "báo", false), ("giá", "già", false),
  ("são paulo", "Sao Paulo", true), ("más", "mas", true), ("perché", "perchè", true),
])
func aVietnameseToneCountsWhenItIsTyped(_ search: String, _ text: String, _ isFound: Bool) {
  #expect(OwnLetters(inSearch: search).areIn(text) == isFound)
}

@Test(arguments: [
  ("día", "dia", true), ("día", "buen dia", true), ("qué", "que tal", true), ("thé", "un the vert", true),
  ("più", "mai piu", true), ("león", "viaje hasta Leon", true), ("két", "ket gyerek", true), ("ré", "résumé", true),
  ("là", "đừng la", false), ("là", "lá", false), ("bán", "ban nhạc rock online", false), ("bạn", "a travel ban", false),
])
func anAccentOfAnotherLanguageIsNoTone(_ search: String, _ text: String, _ isFound: Bool) {
  #expect(OwnLetters(inSearch: search).areIn(text) == isFound)
}
