import Backup
import Broker
import CommandLineTool
import CommitLog
import EventLoop
import JSON
import Libc
import Machine
import NodeConfiguration
import PosixFiles
import Primitives
import S3
import Settings

/// `restore` and `log download`, for the nodes of this machine. `streamsocial` and `streamsocial-broker` both have them.
package struct BucketCommand {
  package enum Kind: String {
    case restore = "--restore"
    case download = "--download"
  }

  package enum Flag: String {
    case allowLoss = "--allow-loss"
    case allowOpenAccess = "--allow-open-access"
    case copy = "--copy"
    case check = "--check"
    case readAll = "--read-all"
    case keepExpired = "--keep-expired"
    case undo = "--undo"
  }

  package enum Value: String {
    case from = "--from"
    case cluster = "--cluster"
    case brokers = "--brokers"
    case output = "--output"
  }

  /// Where the nodes' settings come from.
  package enum Origin: Equatable {
    case files
    /// All nodes of `up`, with the options that name its directory, and the cluster id that it has made up.
    case up(options: String, clusterID: String)
    /// There are only the bucket's settings, for a check.
    case bucketAlone
  }

  let kind: Kind
  package var flags: Set<Flag> = []
  package var values: [Value: String] = [:]
  package var origin = Origin.files
  /// The command as the user would type it again, without secrets and without `--check`.
  package var typed: String

  package init(_ kind: Kind) {
    self.kind = kind
    typed = "streamsocial-broker … \(kind.rawValue)"
  }

  /// Reads all files before it changes anything.
  ///
  /// - Parameter lines: settings that win over those in the files.
  package func run(files: [String], lines: [String] = []) throws {
    let overrides = lines.joined(separator: "\n")
    guard origin != .bucketAlone else {
      let unusedNode = """
        node.id=1
        log.dirs=unused
        controller.quorum.voters=1@localhost:2
        listeners=PLAINTEXT://localhost:1,CONTROLLER://localhost:2

        """
      return try run([SettingArguments(overrides: unusedNode + overrides).configuration()])
    }
    try run(files.map { try SettingArguments(file: $0, overrides: overrides).configuration() })
  }

  func run(_ nodes: [BrokerConfiguration]) throws {
    guard let first = nodes.first else { return }
    if kind == .download, flags.contains(.undo) { return try undoDownload(nodes) }
    let stores = try nodes.map { try BrokerProcess.open(Self.bucket(of: $0)) }
    let text = RestoreText(command: self, node: nodes.last(where: \.roles.isBroker) ?? first)
    do {
      switch kind {
      case .download: try withDirectories(of: nodes) { try download(nodes, stores, text) }
      case .restore where flags.contains(.check): try check(restoration(of: first, stores[0], among: nodes), text)
      case .restore: try withDirectories(of: nodes) { try restore(nodes, stores, text) }
      }
    } catch let refusal as RestoreRefusal {
      throw ConfigurationError(text.explanation(of: refusal))
    } catch let failure as ObjectFailure where failure.isBusy && !flags.contains(.check) {
      throw ConfigurationError("\(failure). Repeat the command later, and it continues its work")
    } catch LogError.refused(let reason) {
      throw ConfigurationError(reason)
    }
  }

  static func bucket(of node: BrokerConfiguration) throws -> BucketSettings {
    guard node.sources.flag(.remoteLogStorageSystemEnable) else {
      throw ConfigurationError(
        "node \(node.nodeID) has no bucket. Set remote.log.storage.system.enable and streamsocial.remote.url")
    }
    return try BucketSettings(node.sources)
  }

  /// Does the work while no node can start, and leaves the files to the directories' owners.
  private func withDirectories(of nodes: [BrokerConfiguration], _ work: () throws -> Void) throws {
    let owners = nodes.compactMap { FolderOwner(of: $0.logDirectory) }
    defer { for owner in owners { owner.handOver() } }
    let locks = try nodes.map { node -> LockedDirectory in
      try BrokerProcess.makeDirectories(node.logDirectory)
      return try LockedDirectory(node.logDirectory)
    }
    try withExtendedLifetime(locks, work)
  }

  private var bench: Workbench {
    Workbench(files: PosixFileSystem(), random: .ofThisProcess()) {
      EventLoop.wallClockMilliseconds
    } sleep: {
      var time = timespec(tv_sec: Int($0.nanoseconds / 1_000_000_000), tv_nsec: Int($0.nanoseconds % 1_000_000_000))
      nanosleep(&time, nil)
    } reportProgress: {
      Terminal.printError($0)
    }
  }

  private func show(_ json: JSON, _ text: String) {
    if values[.output] != "none" { Terminal.print(values[.output] == "json" ? json.text() : text) }
  }

  // MARK: restore

  private func restoration(
    of node: BrokerConfiguration, _ store: any ObjectStore, among nodes: [BrokerConfiguration]
  ) throws -> Restoration {
    var restoration = Restoration(node, store, bench)
    let own = try Self.bucket(of: node)
    let old = try values[.from].map { try BucketSettings(node.sources, url: $0) } ?? own
    if old.url != own.url { restoration.source = try BrokerProcess.open(old) }
    restoration.address = old.url
    restoration.cluster = values[.cluster]
    restoration.allowsLoss = flags.contains(.allowLoss)
    restoration.allowsOpenAccess = flags.contains(.allowOpenAccess)
    restoration.makesCopy = flags.contains(.copy)
    restoration.readsAll = flags.contains(.readAll)
    restoration.keepsExpired = flags.contains(.keepExpired)
    restoration.brokers = try (values[.brokers] ?? "").split(separator: ",").map { word in
      guard let id = Int32(word), id >= 0 else { throw ConfigurationError("--broker-ids needs ids, such as 1,2,3") }
      return BrokerID(id)
    }
    if case .up(_, let clusterID) = origin {
      restoration.allNodes = nodes
      restoration.madeUpID = clusterID
    }
    return restoration
  }

  private func check(_ restoration: Restoration, _ text: RestoreText) throws {
    let findings = try restoration.check(knowsNodes: origin != .bucketAlone)
    show(findings.json(command: text.command(giving:)), text.report(findings))
    warnOfOtherBackups(restoration, findings, text)
    if let complaint = text.complaint(about: findings) { throw ConfigurationError(complaint) }
    Terminal.printError("Every record was read, and none is damaged. Nothing was changed.")
  }

  private func restore(_ nodes: [BrokerConfiguration], _ stores: [any ObjectStore], _ text: RestoreText) throws {
    let restorations = try zip(nodes, stores).map { try restoration(of: $0, $1, among: nodes) }
    for restoration in restorations { _ = try restoration.checkDirectory() }
    guard let findings = try restorations.map({ try $0.run() }).last else { return }
    show(findings.json(command: text.command(giving:)), text.report(findings))
    warnOfOtherBackups(restorations[0], findings, text)
    for line in try text.nextSteps(after: findings) { Terminal.printError(line) }
  }

  private func warnOfOtherBackups(_ restoration: Restoration, _ findings: RestoreFindings, _ text: RestoreText) {
    // The credentials may not cover other clusters' objects.
    guard let others = try? restoration.otherBackups(than: findings), !others.isEmpty else { return }
    Terminal.printError(text.warning(about: others, beside: findings))
  }

  // MARK: log download

  private func download(_ nodes: [BrokerConfiguration], _ stores: [any ObjectStore], _ text: RestoreText) throws {
    for (node, store) in zip(nodes, stores) {
      let done = try Download.run(node, from: store, bench)
      show(
        ["node": node.nodeID.rawValue.json, "partitions": done.partitions.json, "bytes": done.bytes.json],
        "Node \(node.nodeID) has all its records on its disk. Downloaded: \(done.bytes) bytes of \(done.partitions) "
          + "partitions.")
    }
    Terminal.printError("No record leaves these disks for the bucket until you run: \(typed) --undo")
    Terminal.printError(
      "When every node has downloaded its records and runs again, turn tiering off: "
        + text.clusterCommand("bucket untier"))
  }

  /// Reads the `SetAsideRecords` of a topic with the settings in a node's file. Returns the keys of unreadable objects.
  package func readSetAside(
    of topic: String, file: String, _ visit: (UnsafeRawBufferPointer, PartitionID) throws -> Void
  ) throws -> [String] {
    let node = try SettingArguments(file: file, overrides: "").configuration()
    return try SetAsideRecords(of: topic, node, BrokerProcess.open(Self.bucket(of: node)), bench).read(visit)
  }

  private func undoDownload(_ nodes: [BrokerConfiguration]) throws {
    for node in nodes {
      try Download.undoDownload(node, PosixFileSystem())
      show(["node": node.nodeID.rawValue.json], "The old records of tiered topics leave node \(node.nodeID) again.")
    }
  }
}

extension BrokerProcess {
  /// This does not reach the bucket yet, so a node starts even if that is away.
  static func open(_ settings: BucketSettings) throws -> any ObjectStore {
    let store = S3Store(settings) { StandardError.write("WARN secrets of the bucket reason=\"\($0)\"") }
    try store.checkKeys()
    return store
  }
}
