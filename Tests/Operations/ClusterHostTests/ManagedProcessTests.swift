import Foundation
import Synchronization
import Testing

@testable import ClusterHost

/// A shell script in place of a broker.
private struct Script: ManagedProgram {
  let name = "the script"
  var text: String
  var directory: String
  var stopLimit = patience
  var logFile: String { "\(directory)/out" }
  let startLimit = patience
  func prepare() async throws(ClusterError) {}
  func command() throws(ClusterError) -> ChildProcess.Command {
    ChildProcess.Command("/bin/sh", ["-c", text], outputFile: logFile, hasInputPipe: true)
  }
  /// The script creates this file when it is up.
  func isUp() async -> Bool { LocalFiles.exists("\(directory)/up") }
}

private final class Told: Sendable {
  let lines = Mutex<[String]>([])
  func has(_ line: String) -> Bool { lines.withLock { $0.contains(line) } }
}

private func managed(
  _ text: String, in directory: TemporaryDirectory, restarts: Bool = false, stopLimit: Duration = patience
)
  -> (ManagedProcess, Told)
{
  let told = Told()
  let care = ProcessCare(restarts: restarts) { line in told.lines.withLock { $0.append(line) } }
  return (ManagedProcess(Script(text: text, directory: directory.path, stopLimit: stopLimit), care: care), told)
}

/// Limits the number of checks and not the time, because other tests may delay a check.
private func wait(for condition: () throws -> Bool) async throws {
  for _ in 0..<6_000 {
    if try condition() { return }
    try await Task.sleep(for: .milliseconds(5))
  }
  Issue.record("the condition did not come true")
}

/// The pause grows each time the process ends at once. After a long run it starts again.
@Test func pausesBeforeARestartGrowToALimit() {
  var pause = RestartPause()
  let deaths = (0..<8).map { _ in pause.next(after: .seconds(1)) }
  #expect(deaths == [200, 400, 800, 1600, 3200, 6400, 10_000, 10_000].map { .milliseconds($0) })
  #expect(pause.next(after: .seconds(30)) == .milliseconds(200))
  #expect(pause.next(after: .seconds(3)) == .milliseconds(400))
  #expect(pause.next(after: .seconds(8)) == .milliseconds(200))
}

@Test func onlyProcessesThatDieAreRestarted() async throws {
  let directory = try TemporaryDirectory()
  let (process, told) = managed(
    "touch $0/up; exec sleep 600".replacing("$0", with: directory.path), in: directory, restarts: true)
  try await process.start()
  let first = try #require(process.processID)
  try process.kill()
  try await wait { told.has("the script restarted") }
  #expect(told.has("the script ended: signal 9"))
  #expect(process.processID != first && process.activity == .running)
  await #expect { try await process.start() } throws: { "\($0)" == "the script is already running" }
  await ManagedProcess.end([process])
  #expect(process.activity == .stopped)
  await #expect(throws: ClusterError.self) { try await process.start() }
}

/// Otherwise a `start` right after it would be refused.
@Test func aKilledProcessHasEndedWhenTheCommandReturns() async throws {
  let directory = try TemporaryDirectory()
  let (process, _) = managed("touch \(directory.path)/up; exec sleep 600", in: directory)
  try await process.carryOut(.start)
  for _ in 0..<10 {
    try await process.carryOut(.kill)
    #expect(process.exit == .signal(SIGKILL))
    try await process.carryOut(.start)
  }
  await ManagedProcess.end([process])
}

/// A start is also retried if the process cannot be created (no memory, no disk). Then there is no end that would
/// trigger it.
@Test func aFailedStartIsRetried() async throws {
  let directory = try TemporaryDirectory()
  let (process, told) = managed("touch \(directory.path)/up; exec sleep 600", in: directory, restarts: true)
  try await process.start()
  try FileManager.default.moveItem(atPath: directory.path, toPath: directory.path + "-away")
  try process.kill()
  try await wait { told.lines.withLock { $0.count { $0.hasPrefix("the script: ") } } >= 1 }
  try FileManager.default.moveItem(atPath: directory.path + "-away", toPath: directory.path)
  try await wait { told.has("the script restarted") }
  await ManagedProcess.end([process])
}

/// Paused processes also end cleanly. Processes that ignore SIGTERM are killed after the time limit.
@Test func pausedAndUnresponsiveProcessesEnd() async throws {
  let directory = try TemporaryDirectory()
  let (polite, _) = managed(
    "trap 'echo bye; exit 0' TERM; touch \(directory.path)/up; for i in $(seq 60000); do sleep 0.01; done", in: directory
  )
  try await polite.start()
  try polite.pause()
  try await wait { polite.activity == .paused }
  let other = try TemporaryDirectory()
  let (deaf, _) = managed(
    "trap '' TERM; touch \(other.path)/up; for i in $(seq 60000); do sleep 0.01; done", in: other,
    stopLimit: .milliseconds(50))
  try await deaf.start()
  await ManagedProcess.end([deaf, polite])
  #expect(polite.exit == .code(0) && deaf.exit == .signal(SIGKILL))
  #expect(try directory.text("out") == "bye\n")
}

@Test func aFailedStartShowsTheEndOfTheLog() async throws {
  let directory = try TemporaryDirectory()
  let (process, _) = managed("echo no room; exit 3", in: directory)
  await #expect { try await process.start() } throws: {
    "\($0)".contains("the script ended during its start (exit code 3)") && "\($0)".contains("no room")
  }
  #expect(throws: ClusterError.self) { try process.kill() }
}
