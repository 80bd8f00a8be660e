import Foundation
import ProjectFiles
import Testing

/// Goal: typical scenarios run exactly as recorded. Method: executes the commands in a transcript (lines that begin
/// with `> `) and compares the responses. `RECORD_TRANSCRIPTS=1` writes the transcripts again, for a review of the
/// differences.
@Test(arguments: ["two-members", "static-member", "coordinator-moves"])
func groupTranscriptIsAsRecorded(_ name: String) throws {
  let path = projectFile("Tests/Scenarios/groups/\(name).txt").path
  let recorded = try String(contentsOfFile: path, encoding: .utf8)
  var transcript = GroupTranscript()
  var played: [String] = []
  for line in recorded.split(separator: "\n", omittingEmptySubsequences: false) {
    if line.hasPrefix("> ") {
      played.append(String(line))
      played += transcript.execute(String(line.dropFirst(2)))
    } else if line.hasPrefix("#") || line.isEmpty {
      played.append(String(line))
    }
  }
  let text = played.joined(separator: "\n")
  #expect(!text.contains("VIOLATION"))
  #expect(!text.contains("unknown command"))
  if ProcessInfo.processInfo.environment["RECORD_TRANSCRIPTS"] != nil {
    try text.write(toFile: path, atomically: true, encoding: .utf8)
    return
  }
  #expect(text == recorded, "played:\n\(text)")
}
