import CUnicode

/// ICU sorts the marks of a letter by insertion, which takes quadratic time unless they are sorted already.
extension String {
  /// No language needs more marks on one letter (Unicode Standard Annex 15, section 13).
  private static let longestUsualRun: Int32 = 30

  /// The UTF-16 code units of a text with the same normal form, which ICU normalizes in linear time.
  package func unitsToNormalize(to form: cicu_form) -> [UInt16] {
    let units = Array(utf16)
    guard cicu_longest_run(form, units, Int32(clamping: units.count)) > Self.longestUsualRun else { return units }
    var sorted = String.UnicodeScalarView()
    var marksByClass: [UInt8: [Unicode.Scalar]] = [:]
    func endRun() {
      for combiningClass in marksByClass.keys.sorted() { sorted += marksByClass[combiningClass] ?? [] }
      marksByClass = [:]
    }
    var parts: [Unicode.Scalar: [Unicode.Scalar]] = [:]
    for scalar in unicodeScalars {
      if parts[scalar] == nil { parts[scalar] = scalar.decomposition(in: form) }
      for part in parts[scalar] ?? [] {
        let combiningClass = cicu_combining_class(Int32(part.value))
        if combiningClass == 0 {
          endRun()
          sorted.append(part)
        } else {
          marksByClass[combiningClass, default: []].append(part)
        }
      }
    }
    endRun()
    return Array(String(sorted).utf16)
  }
}

extension Unicode.Scalar {
  /// Empty for a character that the form drops.
  fileprivate func decomposition(in form: cicu_form) -> [Unicode.Scalar] {
    // ICU's longest one has 31 code units.
    var units = [UInt16](repeating: 0, count: 32)
    let count = Int(cicu_decomposition(form, Int32(value), &units, 32))
    return count < 0 ? [self] : Array(String(decoding: units.prefix(count), as: UTF16.self).unicodeScalars)
  }
}
