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

  /// The last four are for `Restoration.madeUpID` and `CommandForm`.
  static let options = [
    "--from", "--cluster", "--brokers", "--output", "--made-up-id", "--program", "--typed", "--place",
  ]

  var kind: Kind?
  var values: [String: String] = [:]
  var allowsLoss = false
  var makesCopy = false
  var undoes = false

  func run(_ configuration: BrokerConfiguration) throws {
    if undoes {
      try Node.undoDownload(configuration, PosixFileSystem())
      return print("The old records of tiered topics leave the disk of node \(configuration.nodeID) again.")
    }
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
    try restore(configuration, into: (own, store), bench)
  }

  private func restore(
    _ configuration: BrokerConfiguration, into own: (bucket: BucketSettings, store: any ObjectStore), _ bench: Workbench
  ) throws {
    var restoration = Restoration(configuration, own.store, bench)
    let old = try values["--from"].map { try BucketSettings(configuration.sources, url: $0) } ?? own.bucket
    if old.url != own.bucket.url { restoration.source = S3Store(old) }
    (restoration.cluster, restoration.madeUpID) = (values["--cluster"], values["--made-up-id"])
    (restoration.allowsLoss, restoration.makesCopy) = (allowsLoss, makesCopy)
    restoration.brokers = try (values["--brokers"] ?? "").split(separator: ",").map { word in
      guard let id = Int32(word), id >= 0 else { throw ConfigurationError("--broker-ids needs ids, such as 1,2,3") }
      return BrokerID(id)
    }
    var form = CommandForm(configuration)
    (form.program, form.place) = (values["--program"] ?? form.program, values["--place"])
    form.restore = values["--typed"] ?? "streamsocial-broker … --restore"
    (restoration.form, restoration.address) = (form, old.url)
    let findings = try restoration.run()
    guard values["--output"] != "none" else { return }
    print(values["--output"] == "json" ? findings.json(form).text() : ControlCharacters.escaped(findings.text(form)))
    fflush(nil)
    guard let address = findings.copiedFrom else {
      return bench.tell(
        "The new nodes have taken over the id \(findings.newCluster) and its objects. The old disks must never run again."
      )
    }
    let original = Self.folder(of: findings.cluster, in: try BucketSettings(configuration.sources, url: address))
    bench.tell("This is a copy. Deletions and erasures in one cluster never reach the objects of the other.")
    bench.tell("If the old cluster is gone for good, and the new one runs, delete \(original)")
    bench.tell("After a drill, stop the new nodes, and delete \(Self.folder(of: findings.newCluster, in: own.bucket))")
  }

  /// A cluster's folder, and a command that deletes it if the bucket's name is known.
  private static func folder(of cluster: String, in bucket: BucketSettings) -> String {
    let command = bucket.bucket.map { name in
      let path = CommandForm.word("s3://\(name)/\(bucket.prefix)\(cluster)/")
      return ", for example with: aws s3 rm --recursive \(path) --endpoint-url \(CommandForm.word(bucket.origin))"
    }
    return "the folder \(bucket.url)\(cluster)/" + (command ?? "")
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
