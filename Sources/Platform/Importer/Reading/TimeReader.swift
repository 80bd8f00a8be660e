import ICU

/// Which number comes first in a date such as 03/04/2021.
public enum DateOrder: String, CaseIterable, Sendable {
  case dayFirst = "dmy"
  case monthFirst = "mdy"
}

/// Reads the times of one file, in the spellings of databases, spreadsheets and programming languages.
struct TimeReader {
  enum Fault: Error, Equatable {
    case unreadable
    /// Day and month could be either way round.
    case ambiguous
  }

  private enum Token: Equatable {
    case number(Int64, digits: Int)
    case word(String)
    case sign(UInt8)
  }

  /// Korean, Chinese and Japanese put these before the time.
  private static let halves = ["오전": " am", "오후": " pm", "上午": " am", "下午": " pm", "午前": " am", "午後": " pm"]
  /// Signs that follow the numbers of a date, and of a time.
  private static let (dateSigns, clockSigns) = (Set("年月日号秒년월일초гà"), Set("時时分시분"))
  private static let fillers: Set = [
    "mon", "tue", "wed", "thu", "fri", "sat", "sun", "t", "at", "st", "nd", "rd", "th",
  ]

  /// Hours from UTC. Names with several meanings, such as CST and IST, are missing.
  private static let zones: [String: Int64] = [
    "z": 0, "utc": 0, "gmt": 0, "est": -5, "edt": -4, "mst": -7, "mdt": -6, "pst": -8, "pdt": -7, "cet": 1, "cest": 2,
    "eet": 2, "eest": 3, "jst": 9, "kst": 9,
  ]

  private let local: ZoneCalendar
  private let utc: ZoneCalendar
  private var order: DateOrder?
  /// The orders that dates with a day above 12 have shown.
  private var shown: Set<DateOrder> = []

  /// `zone` is for times that name none. Nil if there is no such zone.
  init?(zone: String, order: DateOrder?) {
    guard let local = ZoneCalendar(zone: zone), let utc = ZoneCalendar(zone: "UTC") else { return nil }
    self.local = local
    self.utc = utc
    self.order = order
  }

  /// Call it after the whole file was read. If its dates have shown one order, that now holds for the others.
  mutating func settleOrder() { if order == nil, shown.count == 1 { order = shown.first } }

  /// Unix milliseconds.
  mutating func milliseconds(_ text: String) throws(Fault) -> Int64 {
    do throws(Fault) { return try read(text) } catch {
      guard error == .unreadable else { throw error }
    }
    // Oracle writes `02.30.00.000000 PM`, and Django `2 p.m.` and `noon`.
    let usual = text.replacing(/\b(midnight|noon)$/) { $0.1 == "noon" ? "12:00" : "0:00" }
      .replacing(/(\d,? \d\d?)\.(\d\d)\.(\d\d)/) { "\($0.1):\($0.2):\($0.3)" }
      .replacing(/(\s\d\d?)\s?([apAP]\.?[mM])/) { "\($0.1):00 \($0.2)" }
    do throws(Fault) { return try read(usual) } catch {
      guard error == .unreadable else { throw error }
    }
    return try read(MonthNames.inEnglish(usual))
  }

  private mutating func read(_ text: String) throws(Fault) -> Int64 {
    // JavaScript and Java add the name of the zone in brackets.
    let end = text.utf8.dropFirst().firstIndex { $0 == UInt8(ascii: "(") || $0 == UInt8(ascii: "[") } ?? text.endIndex
    var tokens = try Self.tokens(Self.inASCII(String(text[..<end])))
    if let time = counted(tokens) { return time }
    tokens = Self.spreading(tokens)
    let clock = try Self.takeClock(&tokens)
    var numbers: [(value: Int64, digits: Int)] = []
    var month: Int64?
    var offset = clock.offset
    for token in tokens {
      switch token {
      case .number(let value, let digits): numbers.append((value, digits))
      case .word("z"), .word("utc"), .word("gmt"): offset = offset ?? 0
      case .word(let word):
        if Self.fillers.contains(String(word.prefix(3))) { continue }
        guard month == nil, word.count > 2, let index = MonthNames.english.firstIndex(where: { $0.hasPrefix(word) })
        else {
          throw .unreadable
        }
        month = Int64(index + 1)
      case .sign: break
      }
    }
    if ["(UTC)", "(GMT)"].contains(text[end...]) { offset = offset ?? 0 }
    guard offset != nil || end == text.endIndex else { throw .unreadable }
    // The year of 21-03-05 may be at either end.
    if order == nil, month == nil, numbers.count == 3, (13...99).contains(numbers[0].value), numbers[2].digits <= 2,
      tokens[1] == .sign(UInt8(ascii: "-"))
    {
      throw .ambiguous
    }
    let date = try date(numbers, month: month, hasDots: tokens.contains(.sign(UInt8(ascii: "."))))
    return try time(date, clock.milliseconds, offset: offset)
  }

  private func time(_ date: (year: Int64, month: Int64, day: Int64), _ clock: Int64, offset: Int64?) throws(Fault)
    -> Int64
  {
    let isLeap = date.year % 4 == 0 && (date.year % 100 != 0 || date.year % 400 == 0)
    let days: Int64 = date.month == 2 ? (isLeap ? 29 : 28) : [4, 6, 9, 11].contains(date.month) ? 30 : 31
    guard (1900...9999).contains(date.year), (1...12).contains(date.month), (1...days).contains(date.day) else {
      throw .unreadable
    }
    let seconds = Int32(clock / 1000)
    let time = (offset == nil ? local : utc).milliseconds(
      year: Int32(date.year), month: Int32(date.month), day: Int32(date.day), hour: seconds / 3600,
      minute: seconds / 60 % 60, second: seconds % 60)
    return time + clock % 1000 - (offset ?? 0)
  }

  private mutating func date(_ numbers: [(value: Int64, digits: Int)], month: Int64?, hasDots: Bool) throws(Fault)
    -> (year: Int64, month: Int64, day: Int64)
  {
    guard numbers.count == (month == nil ? 3 : 2), let last = numbers.last else { throw .unreadable }
    if numbers[0].digits == 4 { return (numbers[0].value, month ?? numbers[1].value, last.value) }
    let year = last.digits > 2 ? last.value : last.value + (last.value < 70 ? 2000 : 1900)
    let first = numbers[0].value
    let second = numbers[1].value
    if let month { return (year, month, first) }
    let own: DateOrder? = first > 12 ? .dayFirst : second > 12 ? .monthFirst : nil
    if let own, min(first, second) <= 12 { shown.insert(own) }
    guard let order = order ?? own ?? (hasDots || first == second ? .dayFirst : nil) else { throw .ambiguous }
    return order == .dayFirst ? (year, second, first) : (year, first, second)
  }

  // MARK: - Parts

  /// A single number: seconds or a part of them since 1970, or the days that spreadsheets count from 1900.
  private func counted(_ tokens: [Token]) -> Int64? {
    guard case .number(let whole, let digits) = tokens.first else { return nil }
    var fraction = 0.0
    if tokens.count == 3, tokens[1] == .sign(0x2e) || tokens[1] == .sign(0x2c),
      case .number(let part, let count) = tokens[2]
    {
      fraction = (0..<count).reduce(Double(part)) { value, _ in value / 10 }
    } else if tokens.count != 1 {
      return nil
    }
    switch digits {
    case 5:
      let seconds = Int32((fraction * 86_400).rounded())
      return local.milliseconds(year: 1899, month: 12, day: 30 + Int32(whole), hour: 0, minute: 0, second: seconds)
    case 9, 10: return whole * 1000 + Int64((fraction * 1000).rounded())
    case 12, 13: return whole
    case 15, 16: return whole / 1000
    // .NET counts 100 ns from the year 1.
    case 18 where (6213..<6700).contains(whole / 100_000_000_000_000): return whole / 10_000 - 62_135_596_800_000
    case 18, 19: return whole / 1_000_000
    default: return nil
    }
  }

  /// Unknown words may name a zone or the afternoon, so they are not skipped.
  private static func inASCII(_ text: String) throws(Fault) -> String {
    if text.utf8.allSatisfy({ $0 < 0x80 }) { return text }
    let half = halves.first { text.firstRange(of: $0.key) != nil }
    let whole = half.map { text.replacing($0.key, with: " ") + $0.value } ?? text
    let plain = String(whole.map { dateSigns.contains($0) ? " " : clockSigns.contains($0) ? ":" : $0 })
    let hasShortYear = text.firstIndex { "年년".contains($0) }.map { text[..<$0].count(where: \.isNumber) < 4 } ?? false
    guard !hasShortYear, !plain.contains(where: { !$0.isASCII && ($0.isLetter || $0.isNumber) }) else {
      throw .unreadable
    }
    return plain.replacing("−", with: "-")
  }

  private static func tokens(_ text: String) throws(Fault) -> [Token] {
    var tokens: [Token] = []
    tokens.reserveCapacity(20)
    var rest = text.utf8[...]
    while let first = rest.first {
      if (48...57).contains(first) {
        var (value, digits): (Int64, Int) = (0, 0)
        while let byte = rest.first, (48...57).contains(byte) {
          guard value < .max / 10 - 1 else { throw .unreadable }
          value = value * 10 + Int64(byte - 48)
          digits = digits + 1
          rest.removeFirst()
        }
        tokens.append(.number(value, digits: digits))
      } else if (97...122).contains(first | 0x20) {
        let word = rest.prefix { (97...122).contains($0 | 0x20) }
        tokens.append(.word(String(decoding: word, as: UTF8.self).lowercased()))
        rest = rest[word.endIndex...]
      } else {
        if first > 0x20, first < 0x80 { tokens.append(.sign(first)) }
        rest.removeFirst()
      }
    }
    return tokens
  }

  /// Writes `20210305`, `20210305150405` and `20210305T150405` with separators.
  private static func spreading(_ tokens: [Token]) -> [Token] {
    guard case .number(let value, let digits) = tokens.first, digits == 8 || digits == 14 else { return tokens }
    let date = digits == 8 ? value : value / 1_000_000
    var rest = tokens.dropFirst().drop { $0 == .word("t") }
    var clock: Int64? = digits == 14 ? value % 1_000_000 : nil
    if case .number(let time, digits: 6) = rest.first { (clock, rest) = (time, rest.dropFirst()) }
    func three(_ number: Int64, first: Int, _ sign: Unicode.Scalar) -> [Token] {
      [
        .number(number / 10_000, digits: first), .sign(UInt8(ascii: sign)), .number(number / 100 % 100, digits: 2),
        .sign(UInt8(ascii: sign)), .number(number % 100, digits: 2),
      ]
    }
    return three(date, first: 4, "-") + (clock.map { three($0, first: 2, ":") } ?? []) + rest
  }

  /// Removes the time of day, and the offset from UTC that follows it. Both are in milliseconds.
  private static func takeClock(_ tokens: inout [Token]) throws(Fault) -> (milliseconds: Int64, offset: Int64?) {
    guard let colon = tokens.firstIndex(of: .sign(UInt8(ascii: ":"))) else { return (0, nil) }
    guard colon > 0, case .number(var hour, _) = tokens[colon - 1], !tokens[..<colon].contains(.sign(UInt8(ascii: "+")))
    else { throw .unreadable }
    var rest = tokens[colon...]
    func number(after sign: Unicode.Scalar) -> (value: Int64, digits: Int)? {
      guard rest.first == .sign(UInt8(ascii: sign)), case .number(let value, let digits) = rest.dropFirst().first else {
        return nil
      }
      rest = rest.dropFirst(2)
      return (value, digits)
    }
    func word(_ text: String) -> Bool { rest.first == .word(text) && rest.popFirst() != nil }
    guard let minute = number(after: ":")?.value else { throw .unreadable }
    let second = number(after: ":")?.value
    var (fraction, digits) = second == nil ? (0, 3) : number(after: ".") ?? number(after: ",") ?? (0, 3)
    while digits != 3 { (fraction, digits) = digits > 3 ? (fraction / 10, digits - 1) : (fraction * 10, digits + 1) }
    guard hour < 24, minute < 60, second ?? 0 <= 60 else { throw .unreadable }
    func half(_ letter: String) -> Bool {
      guard rest.starts(with: [.word(letter), .sign(0x2e), .word("m")]) else { return word(letter + "m") }
      rest = rest.dropFirst(3).drop { $0 == .sign(0x2e) }
      return true
    }
    rest = rest.drop { $0 == .sign(UInt8(ascii: ":")) }
    if half("p") { hour = hour % 12 + 12 } else if half("a") { hour %= 12 }
    var offset: Int64?
    if case .word(let name) = rest.first, let hours = zones[name] {
      offset = hours * 3_600_000
      rest = rest.dropFirst()
    }
    let direction: Int64 = rest.first == .sign(UInt8(ascii: "-")) ? -1 : 1
    if let (value, digits) = number(after: "+") ?? number(after: "-") {
      let (hours, minutes) = digits > 2 ? (value / 100, value % 100) : (value, number(after: ":")?.value ?? 0)
      guard hours <= 18, minutes < 60 else { throw .unreadable }
      offset = direction * (hours * 60 + minutes) * 60_000
      // Go adds the name of the zone.
      if rest.count == 1, case .word(let name) = rest.first, name.count > 2 { rest.removeFirst() }
    }
    tokens.removeSubrange(colon - 1..<rest.startIndex)
    return (((hour * 60 + minute) * 60 + (second ?? 0)) * 1000 + fraction, offset)
  }
}
