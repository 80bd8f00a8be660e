import CommandLineTool
import Libc

/// Creates tokens for the gateway of a platform on this machine, with `streamsocial-platform token`.
package struct GatewayTokens {
  private let dataDirectory: String
  private let keyFile: String?

  /// `keyFile` is nil for the key in the platform's directory.
  package init(dataDirectory: String, keyFile: String?) {
    self.dataDirectory = dataDirectory
    self.keyFile = keyFile
  }

  private var keyWords: [String] { keyFile.map { ["--token-key", $0] } ?? ["--data-dir", dataDirectory] }

  /// A command for people to paste.
  package var exampleCommand: String {
    let program = (try? Executables.path(PlatformProgram.executable)) ?? PlatformProgram.executable
    return "\(Shell.word(program)) token --user 7 \(keyWords[0]) \(Shell.word(keyWords[1]))"
  }

  /// A token that acts for all users.
  package func serverToken() async throws -> String {
    let output = "\(SupervisorDirectory.ofPlatform(in: dataDirectory).path)/token.\(getpid())"
    defer { unlink(output) }
    let words = ["token", "--user", "any", "--days", "365"] + keyWords
    let program = try Executables.path(PlatformProgram.executable)
    let process = try ChildProcess(ChildProcess.Command(program, words, outputFile: output))
    let ending = try await process.ended(within: .seconds(60))
    let lastLine = String(LocalFiles.read(output)?.split(separator: "\n").last ?? "")
    guard ending == .code(0) else {
      throw ClusterError(.environment, "cannot create a token for the gateway: \(lastLine.trimmingPrefix("error: "))")
    }
    return lastLine
  }
}
