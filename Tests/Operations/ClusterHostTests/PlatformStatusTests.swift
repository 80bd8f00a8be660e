import Testing

@testable import ClusterHost

/// `status` gets the processes from the supervisor, and programs read the output of `status`.
@Test func thePlatformsProcessesAreListed() async throws {
  let directory = try TemporaryDirectory()
  #expect(await PlatformStatus.ofDirectory(directory.path) == nil)
  let status = PlatformStatus(
    url: "http://127.0.0.1:8081",
    [
      .init(name: "gateway", processID: 7, state: "running"),
      .init(name: "search-index", processID: nil, state: "stopped"),
    ])
  let platform = SupervisorDirectory.ofPlatform(in: directory.path)
  try LocalFiles.makeDirectory(platform.path)
  let server = try ControlServer(platform.socketPath) { $0 == "processes" ? status.json.text() : "error: no" }
  #expect(await PlatformStatus.ofDirectory(directory.path) == status)
  #expect(status.text.contains("search-index  stopped    -"))
  server.close()
  await #expect { try await platform.ask("kill gateway") } throws: {
    "\($0)".contains("no platform is running") && "\($0)".contains("streamsocial up --data-dir \(directory.path)")
  }
}
