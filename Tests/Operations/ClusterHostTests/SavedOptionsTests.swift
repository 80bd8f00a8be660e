import Testing

@testable import ClusterHost

private func properties(_ lines: String...) -> SavedOptions {
  SavedOptions(lines.compactMap(BrokerProperty.init(parsing:)).map { .init($0) })
}

private func cluster(in directory: TemporaryDirectory) throws -> ClusterOptions {
  var options = ClusterOptions()
  options.dataDirectory = try LocalFiles.absolute(directory.path)
  return options
}

@Test func savedOptionsAreReplacedByName() {
  var saved = SavedOptions([.init("host", value: "a"), .init("host", value: "b"), .init("erase")])
  saved.set([.init("host", value: "d"), .init("host", value: "c")])
  #expect(saved.entries == [.init("erase"), .init("host", value: "d"), .init("host", value: "c")])
}

@Test func savedOptionsDoNotOverrideANewDurationInAnotherUnit() {
  var saved = properties("log.retention.ms=1000", "log.retention.bytes=5")
  saved.set(properties("log.retention.hours=1", "log.retention.hours=-1").entries)
  #expect(saved == properties("log.retention.bytes=5", "log.retention.hours=-1"))
}

@Test func savedOptionsSurviveCorruptionOfOneFile() throws {
  let directory = try TemporaryDirectory()
  let file = OptionsFile(of: try cluster(in: directory))
  let saved = properties("log.retention.hours=900", #"odd=\u00e4 "\n\\"#)
  try file.write(saved)
  let corrupt = try directory.text("options.json").replacing(#""900""#, with: #""100""#)
  try LocalFiles.write(corrupt, to: "\(directory.path)/options.json")
  #expect(try file.read() == saved)
  try LocalFiles.write("", to: "\(directory.path)/options.json.copy")
  #expect(throws: ClusterError.self) { try file.read() }
}

@Test(arguments: ["options.json", "options.json.copy"])
func savedOptionsComeFromTheNewerFile(stale: String) throws {
  let directory = try TemporaryDirectory()
  let file = OptionsFile(of: try cluster(in: directory))
  try file.write(properties("log.retention.ms=1000"))
  let old = try directory.text(stale)
  let generation = try file.write(properties("log.retention.ms=-1"))
  try LocalFiles.write(old, to: "\(directory.path)/\(stale)")
  #expect(try file.read() == properties("log.retention.ms=-1"))
  #expect(try file.write(file.read()) == generation)
}

@Test func savedOptionsFollowACopiedDirectory() throws {
  let directories = [try TemporaryDirectory(), try TemporaryDirectory()]
  let old = try cluster(in: directories[0])
  let new = try cluster(in: directories[1])
  try OptionsFile(of: old).write(properties("inside=\(old.dataDirectory)/key", "beside=\(old.dataDirectory).key"))
  try LocalFiles.write(try directories[0].text("options.json"), to: "\(new.dataDirectory)/options.json")
  let expected = properties("inside=\(new.dataDirectory)/key", "beside=\(old.dataDirectory).key")
  #expect(try OptionsFile(of: new).read() == expected)
  withExtendedLifetime(directories) {}
}
