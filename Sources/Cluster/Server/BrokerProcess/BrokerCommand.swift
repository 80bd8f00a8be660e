import Broker
import CRelease
import CommitLog
import EventLoop
import Libc
import Machine
import NodeConfiguration
import Primitives

extension BrokerProcess {
  private static let usage = """
    Usage: streamsocial-broker [--config server.properties] [--from-environment] [--override key=value]...

    Runs one node in the foreground: a broker, a controller or both. Settings have the same names as in Kafka.

      --from-environment      takes settings from KAFKA_* variables and CLUSTER_ID, like the image apache/kafka;
                              without any, runs a single node on 127.0.0.1:9092
      --check-against FILE    does not run the node, but fails if a protective setting of that earlier
                              server.properties is missing (see docs/reference/settings.md)
      --metadata-is-complete  does not run the node, but allows it to vote with a new disk even if some
                              controllers cannot be reached (see docs/guides/repair.md)
      --print-log-dir         does not run the node, but prints its data directory, with placeholders replaced
      --restore, --download   do not run the node, but do as `streamsocial restore` and `streamsocial log download`
      --version               prints the release and its commit

    Example:
      streamsocial-broker --config broker-1/server.properties

    """

  /// The main program of `streamsocial-broker`. Exit codes: 0 clean shutdown, 1 error, 2 wrong usage.
  public static func main(_ arguments: [String]) {
    var settings = SettingArguments()
    var isDeclaration = false
    var printsLogDirectory = false
    var earlierFile: String?
    var bucketCommand: BucketCommand?
    var rest = arguments.dropFirst()
    while let argument = rest.popFirst() {
      switch argument {
      case "--config":
        guard let file = rest.popFirst() else { leave(2, "--config needs a file\n\n" + usage) }
        settings.file = file
      case "--from-environment": settings.usesEnvironment = true
      case "--override":
        guard let entry = rest.popFirst(), entry.contains("=") else {
          leave(2, "--override needs key=value\n\n" + usage)
        }
        settings.overrides += entry + "\n"
      case "--check-against":
        guard let file = rest.popFirst() else { leave(2, "--check-against needs a file\n\n" + usage) }
        earlierFile = file
      case "--metadata-is-complete": isDeclaration = true
      case "--print-log-dir": printsLogDirectory = true
      case "--restore": bucketCommand = BucketCommand(.restore)
      case "--download": bucketCommand = BucketCommand(.download)
      case "--version":
        print("streamsocial-broker \(String(cString: release_version()))")
        endProcess(0)
      case "--help", "-h":
        print(usage, terminator: "")
        endProcess(0)
      default:
        if bucketCommand != nil, let flag = BucketCommand.Flag(rawValue: argument) {
          bucketCommand?.flags.insert(flag)
        } else if bucketCommand != nil, let name = BucketCommand.Value(rawValue: argument) {
          guard let value = rest.popFirst() else { leave(2, "\(argument) needs a value\n") }
          bucketCommand?.values[name] = value
        } else {
          leave(2, "unknown argument \(argument)\n\n" + usage)
        }
      }
    }
    guard settings.file != nil || settings.usesEnvironment else { leave(2, "--config is missing\n\n" + usage) }
    if printsLogDirectory {
      do { print(try settings.logDirectory()) } catch { leave(1, "\(error)\n") }
      return
    }
    if let earlierFile {
      do { try settings.check(against: earlierFile) } catch { leave(1, "\(error)\n") }
      return
    }
    EventLoop.returnFreedMemory()
    // Only the owner may read records, offsets and settings: folders get mode 0700, files 0600.
    umask(0o077)
    let configuration: BrokerConfiguration
    do { configuration = try settings.configuration() } catch { leave(1, "\(error)\n") }
    do {
      if let bucketCommand { return try bucketCommand.run([configuration]) }
      if isDeclaration {
        try declareMetadataComplete(configuration)
        print("Node \(configuration.nodeID) will vote after its next start. Next: start it.")
        return
      }
      try BrokerProcess(configuration, isInImage: settings.usesEnvironment).run()
    } catch let error as NetworkError where error.kind == .addressInUse {
      leave(1, configuration.withLines("\(error); another process uses the port; stop it or change listeners") + "\n")
    } catch let error as LogError {
      if case .refused(let reason) = error { leave(1, "\(reason)\n") }
      leave(1, "cannot use the log directory: \(error)\n")
    } catch {
      leave(1, configuration.withLines("\(error)") + "\n")
    }
  }

  private static func leave(_ code: Int32, _ message: String) -> Never {
    let text = "streamsocial-broker: " + message
    _ = text.withCString { write(2, $0, strlen($0)) }
    endProcess(code)
  }
}
