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

@Test func savedOptionsCanBeEdited() throws {
  let directory = try TemporaryDirectory()
  let file = OptionsFile(of: try cluster(in: directory))
  let odd = #"odd=\u00e4 "\n\\"#
  try file.write(properties("log.retention.hours=900", odd))
  try LocalFiles.write(try directory.text("options.json").replacing(#""900""#, with: #""100""#), to: file.path)
  #expect(try file.read() == properties("log.retention.hours=100", odd))
}

@Test(arguments: [
  "", "{}", #"{"options": [{"option": "tokens", "valeu": "always"}]}"#,
  #"{"options": [{"option": "broker-property", "key": "log.retention.ms", "value": -1}]}"#,
  #"{"options": [{"option": "broker-property", "value": "log.retention.ms=-1"}]}"#,
])
func savedOptionsThatAreMalformedAreRefused(text: String) throws {
  let directory = try TemporaryDirectory()
  let file = OptionsFile(of: try cluster(in: directory))
  try LocalFiles.write(text, to: file.path)
  #expect(throws: ClusterError.self) { try file.read() }
  withExtendedLifetime(directory) {}
}

@Test func savedOptionsWithAChecksumAreMigrated() throws {
  let directory = try TemporaryDirectory()
  let file = OptionsFile(of: try cluster(in: directory))
  let text = """
    {"checksum": "1f", "content": {"directory": "/old", "generation": 3, "options": [\
    {"option": "erase", "key": null, "value": null}]}}
    """
  for path in [file.path, file.path + ".copy"] { try LocalFiles.write(text, to: path) }
  try file.write(file.read())
  #expect(try file.read() == SavedOptions([.init("erase")]))
  #expect(LocalFiles.names(in: directory.path) == ["options.json"])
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
