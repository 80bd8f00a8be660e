import CUnicode
import ICU
import Testing

/// Marks of several classes, characters that decompose into marks, and one that case folding drops between them.
private let runs = [
  "\u{301}\u{316}", "\u{300}\u{301}\u{323}\u{1e944}\u{334}", "\u{f73}\u{344}", "\u{301}\u{200d}\u{316}",
  "\u{ff9e}\u{301}",
]
/// Case folding turns its first mark into a letter.
private let runWithIota = "\u{345}\u{316}\u{301}"

private func normalizedByICU(_ units: [UInt16], _ form: cicu_form) -> [UInt16] {
  var out = [UInt16](repeating: 0, count: 4 * units.count)
  let count = cicu_normalize(form, units, Int32(units.count), &out, Int32(4 * units.count))
  return Array(out.prefix(Int(count)))
}

@Test(arguments: runs + [runWithIota]) func sortingLongRunsOfMarksChangesNoNormalForm(_ run: String) {
  let text = "한 Ǻ" + String(repeating: run, count: 40) + "ß İ か" + String(repeating: run, count: 40)
  for form in [cicu_composed, cicu_decomposed, cicu_folded] {
    #expect(normalizedByICU(text.unitsToNormalize(to: form), form) == normalizedByICU(Array(text.utf16), form))
  }
}

@Test(arguments: runs) func noMarkOfALongRunIsLeftForICUToMove(_ run: String) {
  let units = ("a" + String(repeating: run, count: 40)).unitsToNormalize(to: cicu_folded)
  let parts = String(decoding: units, as: UTF16.self).unicodeScalars
  let classes = parts.map { $0.properties.canonicalCombiningClass.rawValue }
  #expect(zip(classes, classes.dropFirst()).allSatisfy { $0 <= $1 || $1 == 0 })
  #expect(!parts.contains { [0x200d, 0xf73, 0xff9e].contains($0.value) })
}
