import CUnicode

extension String {
  private nonisolated(unsafe) static let spoofChecker = cicu_open_spoof_checker()

  /// The form that all texts have which readers may confuse with this one (Unicode Technical Standard 39).
  package var skeleton: String {
    let units = unitsToNormalize(to: cicu_decomposed)
    var space = 2 * units.count + 1
    while true {
      var out = [UInt16](repeating: 0, count: space)
      let count = cicu_skeleton(Self.spoofChecker, units, Int32(clamping: units.count), &out, Int32(clamping: space))
      guard count >= 0 else { return self }
      if count <= space { return String(decoding: out.prefix(Int(count)), as: UTF16.self) }
      space = Int(count)
    }
  }

  /// Whether it fails that standard's level "moderately restrictive", as Latin with Cyrillic or Greek does.
  package var mixesScripts: Bool {
    cicu_mixes_scripts(Self.spoofChecker, Array(utf16), Int32(clamping: utf16.count))
  }

  /// Whether it has a mark that readers cannot see: the same accent twice, or a dot on an `i`.
  package var hasHiddenMark: Bool {
    cicu_has_hidden_mark(Self.spoofChecker, Array(utf16), Int32(clamping: utf16.count))
  }
}
