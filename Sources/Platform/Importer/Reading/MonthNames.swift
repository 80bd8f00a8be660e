import ICU

/// The months in the languages in which spreadsheets write dates.
enum MonthNames {
  static let english = [
    "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
    "december",
  ]

  /// No name means two months in these languages. Czech `listopad` is November, but Croatian `listopad` is October.
  private static let languages = [
    "cs", "da", "de", "de_AT", "el", "es", "fi", "fr", "hu", "id", "it", "nb", "nl", "pl", "pt", "ro", "ru", "sv", "tr",
    "uk",
  ]

  /// Words between the parts of a date, and after it.
  private static let fillers: Set = ["de", "um", "uhr", "à", "às", "alle", "om", "kl", "klo", "г", "р", "в"]

  /// By each name and its first three letters. Nil for a beginning that two months have.
  private static let numbers: [String: Int?] = {
    let names = languages.flatMap { ZoneCalendar.monthNames(in: $0) }.map { (key($0.name), Optional($0.month)) }
    let beginnings = Dictionary(names.map { (String($0.prefix(3)), $1) }) { $0 == $1 ? $0 : nil }
    return beginnings.merging(Dictionary(names) { $0 == $1 ? $0 : nil }) { $1 }
  }()

  private static func key(_ name: String) -> String { name.caseFolded.filter(\.isLetter) }

  /// The date with an English month. Unknown words stay.
  static func inEnglish(_ date: String) -> String {
    date.replacing(/\p{L}+/) { match in
      let word = key(String(match.output))
      guard word.count > 2, case let month?? = numbers[word] else { return fillers.contains(word) ? " " : match.output }
      return english[month - 1][...]
    }
  }
}
