import Social
import Testing

@testable import Importer

private let fifthOfMarch = TimeReader.Reading.time(1_614_953_045_000)

@Test(arguments: [
  "2021-03-05 14:04:05", "2021-03-05T15:04:05+01:00", "2021-03-05 09:04:05.000000-05", "2021/03/05 14:04:05 UTC",
  "Fri, 05 Mar 2021 14:04:05 GMT", "Fri Mar 05 14:04:05 +0000 2021", "March 5, 2021 at 2:04:05 pm", "5-Mar-21 14:04:05",
  "Fri Mar 05 2021 19:34:05 GMT+0530 (India Standard Time)", "2021年3月5日 14:04:05", "20210305T140405Z", "20210305140405",
  "1614953045", "1614953045000000", "44260.5861689815", "2021-03-05 15:04:05 +0100 CET", "5 Mar 2021 14:04:05",
  "2021-03-05T15:04:05+01:00[Europe/Berlin]", "March 5, 2021, 2:04:05\u{202f}PM", "637505498450000000",
  "05.03.21 - 14:04:05", "5.3.2021 14:04:05", "2021-03-05 14:04:05 (UTC)",
])
func spellingsOfATimeAreRead(_ text: String) throws {
  #expect(try TimeReader(TimeSettings()).read(text) == fifthOfMarch)
}

@Test(arguments: [
  "2021-02-30", "2021-03-45", "yesterday", "2021-03-05 25:00", "2021-03-05 14:04 CST", "1.6E+09", "13/13/2021", "2021",
  String(repeating: "9", count: 31), "21-03-05", "2021-03-05 02:04:05 +01:00 PM", "2021/3/5 晚上8:04",
  "2021-03-05 15:04 МСК", "2021-03-05 15:04:05 (PST)", "2021-03-05+01:00", "5 brumaire 2021", "",
])
func otherTextsAreNoTimes(_ text: String) throws {
  #expect(try TimeReader(TimeSettings()).read(text) == .unreadable)
}

@Test func aFractionOfASecondIsKept() throws {
  #expect(try TimeReader(TimeSettings()).read("2021-03-05T14:04:05.25Z") == .time(1_614_953_045_250))
}

@Test(arguments: [("de", "5. März 2021 14:04:05"), ("fr", "5 mars 2021 14:04:05"), ("nl", "05-mrt-21 14:04:05")])
func monthsMayHaveAStatedLanguage(_ language: String, _ text: String) throws {
  #expect(try TimeReader(TimeSettings(language: language)).read(text) == fifthOfMarch)
}

@Test func aStatedFormatComesFirst() throws {
  #expect(try TimeReader(TimeSettings(format: "%y.%m.%d %Hh%M:%S")).read("21.03.05 14h04:05") == fifthOfMarch)
}

@Test func theOrderOfDayAndMonthIsStatedUnlessOnlyOneFitsTheFile() throws {
  let bench = try Bench()
  let file = "id,user_id,text,created_at\n1,7,a,03/07/2021 12:00\n"
  #expect(try bench.run(file).isEmpty && bench.answers == ["--dates dmy", "--dates mdy"])
  #expect(try bench.run(file + "2,7,b,25/07/2021\n3,7,c,07/26/2021\n").isEmpty)
  bench.options.times.zone = "Europe/Berlin"
  #expect(try bench.run(file + "2,7,b,25/07/2021\n").first?.id.milliseconds == 1_625_306_400_000)
  bench.options.times.order = .dayFirst
  #expect(try bench.run(file).map(\.id.milliseconds) == [1_625_306_400_000])
  bench.options.times.zone = "Europe/Nowhere"
  #expect(throws: ImportFailure.self) { try bench.run(file) }
}

@Test func aYearOfTwoDigitsThatCouldComeFirstIsStated() throws {
  let file = "id,user_id,text,created_at\n1,7,a,23/05/04 10:00\n"
  let bench = try Bench()
  #expect(try bench.run(file).isEmpty && bench.answers.last == "--dates %y/%m/%d")
  bench.options.times.format = "%y/%m/%d"
  #expect(try bench.run(file).map(\.id.milliseconds) == [1_683_194_400_000])
  #expect(try TimeReader(TimeSettings(order: .dayFirst)).read("23/05/04") == .time(1_085_270_400_000, shows: .dayFirst))
  #expect(try TimeReader(TimeSettings()).read("05/23/04") == .time(1_085_270_400_000, shows: .monthFirst))
}
