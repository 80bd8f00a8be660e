import CommandLineTool
import JSON

/// The platform's processes on this machine, as their supervisor reports them.
public struct PlatformStatus: Sendable, Equatable {
  public struct Process: Sendable, Equatable {
    public var name: String
    /// Nil if it does not run.
    public var processID: Int32?
    /// `running`, `starting`, `paused` or `stopped`.
    public var state: String
    /// How often it ended unexpectedly.
    public var unaskedEnds: Int

    public init(name: String, processID: Int32?, state: String, unaskedEnds: Int = 0) {
      self.name = name
      self.processID = processID
      self.state = state
      self.unaskedEnds = unaskedEnds
    }

    init(_ process: ManagedProcess) {
      self.init(
        name: process.program.name, processID: process.processID, state: process.activity.rawValue,
        unaskedEnds: process.unaskedEnds)
    }
  }

  /// The URL of the gateway's page and API. Nil without a gateway.
  public var url: String?
  public var processes: [Process]
  /// Its brokers. Nil if the supervisor is of a version that does not tell.
  public var bootstrapServers: String?
  /// The gateway's `--token-key`. Nil for the key in the platform's directory.
  public var tokenKeyFile: String?
  /// It is shutting down, so its processes end on purpose.
  public var isStopping = false

  public init(url: String?, _ processes: [Process]) {
    self.url = url
    self.processes = processes
  }

  /// The platform for a data directory. Nil if none runs.
  public static func ofDirectory(_ path: String) async -> PlatformStatus? {
    guard let answer = try? await SupervisorDirectory.ofPlatform(in: path).ask("processes"),
      let json = try? JSON(parsing: answer)
    else { return nil }
    let processes = (json["processes"]?.array ?? []).compactMap { entry -> Process? in
      guard let name = entry["name"]?.string, let state = entry["state"]?.string else { return nil }
      return Process(
        name: name, processID: entry["pid"]?.integer.map { Int32(truncatingIfNeeded: $0) }, state: state,
        unaskedEnds: entry["unasked_ends"]?.integer ?? 0)
    }
    var status = PlatformStatus(url: json["url"]?.string, processes)
    status.bootstrapServers = json["bootstrap_servers"]?.string
    status.tokenKeyFile = json["token_key_file"]?.string
    status.isStopping = json["stopping"]?.bool ?? false
    return status
  }

  public var json: JSON {
    [
      "url": url.json,
      "bootstrap_servers": bootstrapServers.json, "stopping": .bool(isStopping), "token_key_file": tokenKeyFile.json,
      "processes": .array(
        processes.map { process in
          [
            "name": .string(process.name), "pid": process.processID.json,
            "state": .string(process.state), "unasked_ends": .integer(process.unaskedEnds),
          ]
        }),
    ]
  }

  /// Text for people.
  public var text: String {
    var table = Table(["PLATFORM", "STATE", ">PID"])
    for process in processes {
      table.add([process.name, process.state, process.processID.map { "\($0)" } ?? "-"])
    }
    return table.rendered() + (url.map { "\n\nSocial platform: \($0)" } ?? "")
  }
}
