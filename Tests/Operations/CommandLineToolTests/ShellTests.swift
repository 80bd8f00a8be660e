import Testing

@testable import CommandLineTool

/// The launcher sets `STREAMSOCIAL_PROGRAM`. Without it, a program outside the search path is called by its path.
@Test func suggestedCommandsNameTheProgramAsTyped() {
  #expect(Shell.program(typed: "/opt/x/bin/streamsocial", path: "/nowhere:/none") == "/opt/x/bin/streamsocial")
  #expect(Shell.program(typed: "streamsocial", path: nil) == "streamsocial")
  #expect(Shell.program(typed: "/usr/bin/swift-test", path: nil) == "streamsocial")
  #expect(Shell.word("a b's") == "'a b'\\''s'")
  #expect(Shell.word("a/b-1.c") == "a/b-1.c")
}
