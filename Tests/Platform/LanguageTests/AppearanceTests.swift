import Language
import Testing

@Test(arguments: [
  ("postoffice", "p\u{43e}stoffice"), ("Admin", "\u{391}dmin"), ("paypal", "paypaI"), ("support", "SUPP0RT"),
  ("modern", "rnodern"), ("coca", "\u{441}\u{43e}\u{441}\u{430}"), ("help", "he1p"), ("пекарня", "пeкарня"),
  ("help desk", "helpdesk"), ("news", "＠𝐧𝐞𝐰𝐬"), ("カメラ", "力メラ"), ("a-b", "a\u{2010}b"), ("bank", "\u{412}ank"),
])
func imitationsShareALook(_ handle: String, _ imitation: String) {
  #expect(!Appearance.looks(of: handle).isDisjoint(with: Appearance.looks(of: imitation)))
}

@Test func handlesThatReadersTellApartShareNone() {
  let handles = ["cafe", "café", "ian", "lan", "má", "mà", "ada1", "ada_1", "パン屋", "sun花园", "کتاب\u{200c}خانه", "ada❤️"]
  let looks = handles.flatMap { Appearance.looks(of: $0) }
  #expect(Set(looks).count == looks.count)
  #expect(handles.filter { !Appearance.isLegible($0) } == [])
}

@Test(arguments: [" ", "\n", "\0", "\u{a0}", "\u{2800}", "\u{202e}", "\u{3164}", "\u{200d}", "\u{e000}", "\u{307}"])
func aSignThatNobodySeesIsNotLegible(_ sign: String) { #expect(!Appearance.isLegible("taxi" + sign)) }

@Test func plainHandlesLookAsUnicodeSays() {
  let signs = "abcdefghijklmnopqrstuvwxyz0123456789_".map(String.init)
  let pairs = signs.flatMap { first in signs.map { first + $0 } }
  for handle in signs + pairs + pairs.flatMap({ ["r" + $0, $0 + "n"] }) {
    #expect(Appearance.looks(of: handle) == Appearance.looksByUnicode(of: handle), "\(handle)")
  }
}

@Test func oneWordOfAHandleCannotMixSimilarAlphabets() {
  for handle in ["\u{442}eam", "ad\u{43c}in", "\u{3c4}eam_1", "\u{442}\u{200d}eam", "\u{442}\u{1d5be}\u{1d5ba}"] {
    #expect(Appearance.mixesScripts(handle), "\(handle)")
  }
  for handle in ["team", "маша99", "иван_dev", "sun花园", "パン屋さん", "kim민수", "aliعلي", "ada❤️", "rené"] {
    #expect(!Appearance.mixesScripts(handle), "\(handle)")
  }
}
