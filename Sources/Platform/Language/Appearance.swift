import ICU

/// How a handle looks to a reader.
package enum Appearance {
  /// ICU's major version. Another one may give a handle other forms.
  package static let version = String(UnicodeLibrary.version.prefix { $0 != "." })

  /// The one or two forms of a handle. Handles that share a form can be taken for each other.
  ///
  /// Both the written and the lower case count: `paypaI` looks like `paypal`, and is also the handle `paypai`.
  package static func looks(of handle: String) -> Set<String> {
    plainLook(of: handle).map { [$0] } ?? looksByUnicode(of: handle)
  }

  /// The form of a handle that has only small ASCII letters, digits and `_`, as most have. This is much quicker than ICU.
  private static func plainLook(of handle: String) -> String? {
    var look: [UInt8] = []
    look.reserveCapacity(handle.utf8.count)
    for byte in handle.utf8 {
      switch Unicode.Scalar(byte) {
      case "0": look.append(UInt8(ascii: "o"))
      case "1": look.append(UInt8(ascii: "l"))
      case "n" where look.last == UInt8(ascii: "r"): look[look.count - 1] = UInt8(ascii: "m")
      case "a"..."z", "2"..."9", "_": look.append(byte)
      default: return nil
      }
    }
    return look.isEmpty ? nil : String(decoding: look, as: UTF8.self)
  }

  package static func looksByUnicode(of handle: String) -> Set<String> {
    let drawn = handle.unicodeScalars.filter { !isUnseen($0) }.drop { $0 == "@" || $0 == "＠" }
    let written = String(String.UnicodeScalarView(drawn))
    guard !written.isEmpty else { return [] }
    // ICU writes `m` as `rn`. With `m`, most handles are their own form.
    return Set(
      [written, written.caseFolded].map { $0.skeleton.caseFolded.skeleton.composed.replacing("rn", with: "m") })
  }

  /// Whether a reader sees every sign of a handle, so that it has no blank, control sign or hidden mark.
  package static func isLegible(_ handle: String) -> Bool {
    var previous: Unicode.Scalar = " "
    for scalar in handle.unicodeScalars {
      // Persian, Indic scripts and emoji need these to choose the shape of the sign before them.
      let shapes = scalar.properties.isJoinControl || scalar.properties.isVariationSelector
      if isUnseen(scalar), !shapes || previous.isASCII { return false }
      previous = scalar
    }
    return !handle.hasHiddenMark
  }

  /// Whether one word of a handle mixes alphabets with similar letters. ICU's confusables lack many such pairs.
  package static func mixesScripts(_ handle: String) -> Bool {
    handle.caseFolded.split(whereSeparator: \.isPunctuation).contains { String($0).mixesScripts }
  }

  /// Symbols that are drawn as nothing: the empty Braille cell, the place of an object, and the empty head of a note.
  private static let emptySymbols: Set<Unicode.Scalar> = ["\u{2800}", "\u{fffc}", "\u{1d159}"]

  private static func isUnseen(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.properties.generalCategory {
    case .control, .format, .privateUse: true
    case .unassigned: !scalar.isPictograph
    default: scalar.isSpace || scalar.isInvisible || emptySymbols.contains(scalar)
    }
  }
}
