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
