import ProjectFiles
import Simulator
import Testing

#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

private let scenarios = [
  "initial-election", "leader-death", "isolated-leader", "diverging-log", "graceful-resignation", "snapshot",
  "leader-death-unnoticed", "lost-disk", "two-lost-disks",
]

/// Goal: typical scenarios run exactly as recorded. Method: executes the commands in a transcript (lines that begin
/// with `> `) and compares the events. `RECORD_TRANSCRIPTS=1` writes the transcripts again, for a review of the
/// differences.
@Test(arguments: scenarios) func raftTranscriptIsAsRecorded(_ name: String) throws {
  let path = projectFile("Tests/Scenarios/raft/\(name).txt").path
  let recorded = try #require(readText(path), "no transcript at \(path)")
  var transcript = RaftTranscript()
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
  if getenv("RECORD_TRANSCRIPTS") != nil {
    let file = try #require(fopen(path, "w"))
    fputs(text, file)
    fclose(file)
    return
  }
  #expect(text == recorded, "played:\n\(text)")
  #expect(!text.contains("VIOLATION"))
  #expect(!text.contains("unknown command"))
}

private func readText(_ path: String) -> String? {
  guard let file = fopen(path, "r") else { return nil }
  defer { fclose(file) }
  var bytes: [UInt8] = []
  while case let byte = fgetc(file), byte != EOF { bytes.append(UInt8(truncatingIfNeeded: byte)) }
  return String(decoding: bytes, as: UTF8.self)
}
