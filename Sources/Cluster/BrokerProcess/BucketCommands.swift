import Broker
import EventLoop
import JSON
import Libc
import Machine
import PosixFiles
import Primitives
import S3
import Settings

/// The work with a bucket while a node is stopped. `streamsocial restore` and `log download` run this program for it.
struct BucketCommand {
  enum Kind: String {
    case restore = "--restore"
    case download = "--download"
  }

  static let options = ["--from", "--cluster", "--brokers", "--output"]

  var kind: Kind?
  var values: [String: String] = [:]
  var allowsLoss = false

  func run(_ configuration: BrokerConfiguration) throws {
    guard configuration.sources.flag(.remoteLogStorageSystemEnable) else {
      throw ConfigurationError(
        "the node has no bucket. Set remote.log.storage.system.enable and streamsocial.remote.url")
    }
    let own = try BucketSettings(configuration.sources)
    let store = try BrokerProcess.open(own)
    try BrokerProcess.makeDirectories(configuration.logDirectory)
    let lock = try LockedDirectory(configuration.logDirectory)
    defer { withExtendedLifetime(lock) {} }
    let bench = Workbench(files: PosixFileSystem(), random: .ofThisProcess()) {
      EventLoop.wallClockMilliseconds
    } sleep: {
      var time = timespec(tv_sec: Int($0.nanoseconds / 1_000_000_000), tv_nsec: Int($0.nanoseconds % 1_000_000_000))
      nanosleep(&time, nil)
    } tell: {
      let line = ControlCharacters.escaped($0) + "\n"
      _ = write(2, line, line.utf8.count)
    }
    let (node, isJSON) = (configuration.nodeID, values["--output"] == "json")
    guard kind == .restore else {
      let (partitions, bytes) = try Node.download(configuration, from: store, bench)
      let json: JSON = ["node": node.rawValue.json, "partitions": partitions.json, "bytes": bytes.json]
      let text = "Node \(node) has all its records on its disk. Downloaded: \(bytes) bytes of \(partitions) partitions."
      return print(isJSON ? json.text() : text)
    }
    var restoration = Restoration(configuration, store, bench)
    if let other = try values["--from"].map({ try BucketSettings(configuration.sources, url: $0) }),
      other.url != own.url
    {
      restoration.source = S3Store(other)
    }
    (restoration.cluster, restoration.allowsLoss) = (values["--cluster"], allowsLoss)
    restoration.brokers = try (values["--brokers"] ?? "").split(separator: ",").map { word in
      guard let id = Int32(word), id >= 0 else { throw ConfigurationError("--broker-ids needs ids, such as 1,2,3") }
      return BrokerID(id)
    }
    let findings = try restoration.run()
    guard values["--output"] != "none" else { return }
    print(isJSON ? findings.json.text() : ControlCharacters.escaped(findings.text))
    if restoration.source != nil || configuration.clusterID ?? findings.cluster != findings.cluster {
      bench.tell(
        "The new cluster has a copy of the backup. Its deletions and erasures do not reach the old objects. If the "
          + "old cluster is gone, delete the folder \(findings.cluster) at its address once the new one runs.")
    }
  }
}

extension BrokerProcess {
  /// This does not reach the bucket yet, so a node starts even if that is away.
  static func open(_ settings: BucketSettings) throws -> any ObjectStore {
    let store = S3Store(settings)
    try store.checkKeys()
    return store
  }
}
