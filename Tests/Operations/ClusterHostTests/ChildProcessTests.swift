import ClusterHost
import Foundation
import Testing

private func shell(_ script: String, in directory: TemporaryDirectory, pipe: Bool = false) throws -> ChildProcess {
  try ChildProcess(
    ChildProcess.Command(
      "/bin/sh", ["-c", script], environment: [("MARK", "here")], outputFile: "\(directory.path)/out",
      hasInputPipe: pipe))
}

@Test func outputAndExitCodeOfAChildArrive() async throws {
  let directory = try TemporaryDirectory()
  let child = try shell("echo $MARK; echo wrong >&2; exit 7", in: directory)
  #expect(try await child.ended(within: patience) == .code(7))
  #expect(try directory.text("out") == "here\nwrong\n")
}

/// A death by a signal is reported as such, and not as an exit code. After the end, no signal is sent.
@Test func endedChildrenGetNoSignals() async throws {
  let directory = try TemporaryDirectory()
  let child = try shell("exec sleep 600", in: directory)
  #expect(child.send(SIGKILL))
  #expect(try await child.ended(within: patience) == .signal(SIGKILL))
  #expect(!child.send(SIGTERM))
}

/// An operator's `kill -STOP` looks the same as our own pause.
@Test func aPausedChildIsReported() async throws {
  let directory = try TemporaryDirectory()
  let child = try shell("exec sleep 600", in: directory)
  defer { child.send(SIGKILL) }
  #expect(!child.isStopped)
  for (signal, stands) in [(SIGSTOP, true), (SIGCONT, false)] {
    #expect(kill(child.processID, signal) == 0)
    let deadline = ContinuousClock.now + patience
    while child.isStopped != stands, .now < deadline { try await Task.sleep(for: .milliseconds(2)) }
    // Ask twice, because the first call must not use up the state.
    #expect(child.isStopped == stands)
  }
  #expect(child.exit == nil)
}

/// The pipe closes when its owner closes it. Children that were started later do not keep it open.
@Test func theInputPipeClosesWithItsOwner() async throws {
  let directory = try TemporaryDirectory()
  let reader = try shell("read -r line; echo closed", in: directory, pipe: true)
  let sibling = try shell("exec sleep 600", in: directory)
  #expect(reader.exit == nil)
  sibling.send(SIGKILL)
  _ = try await sibling.ended(within: patience)
  #expect(reader.exit == nil)
  reader.closeInput()
  #expect(try await reader.ended(within: patience) != nil)
  #expect(try directory.text("out") == "closed\n")
}

/// Programs that do not watch us are killed by a watcher when its pipe closes.
@Test func theWatcherKillsWhenItsPipeCloses() async throws {
  let directory = try TemporaryDirectory()
  let stranger = try shell("exec sleep 600", in: directory)
  let watcher = try ParentDeath.watch(stranger)
  watcher.closeInput()
  #expect(try await stranger.ended(within: patience) == .signal(SIGKILL))
}

@Test func aMissingProgramIsNamed() throws {
  let directory = try TemporaryDirectory()
  #expect {
    try ChildProcess(ChildProcess.Command("/nowhere/broker", [], outputFile: "\(directory.path)/out"))
  } throws: { "\($0)".contains("/nowhere/broker") }
}
