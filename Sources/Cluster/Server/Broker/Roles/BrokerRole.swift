import BackupRounds
import CommitLog
import Controller
import LogStore
import Machine
import Metadata
import NodeConfiguration
import Partitions
import Peers
import Primitives
import Quorum
import Redundancy
import Secrets

extension MetadataChanges: MetadataSubscriber {}

/// Puts a broker together: its partitions, its listeners and its registration. Parts do not name this type.
///
/// It follows the quorum's metadata, and needs only a client of the controller. Unchecked: `lifecycle` is used on the
/// control loop, and everything else on the data loop.
final class BrokerRole: @unchecked Sendable {
  let lifecycle: BrokerLifecycle
  let partitions: HostedPartitions
  let handlers: BrokerHandlers
  let server: RequestServer
  /// Nil without a bucket.
  let backup: BackupRounds?
  private let power: PowerWatch?
  /// One for each clients' listener, in the same order.
  private let securities: [ListenerSecurity]
  private var state = BrokerState.starting
  private var isOpen = false
  /// The metadata offset that was committed before this start. Nil once it has been compared with the quorum's log.
  private var committedAtStart: Offset?

  /// Opens the partitions' logs.
  init(
    _ directory: NodeDirectory, on machine: Machine, _ quorum: QuorumNode, _ controller: ControllerClient,
    _ refusals: PeerRefusals, incarnation: UUID128, random: RandomSource
  ) throws {
    let configuration = directory.configuration
    let loop = machine.data
    let log = directory.log
    committedAtStart = directory.committed.offsetAtStart
    power = configuration.watchesPower ? PowerWatch(directory, on: machine) : nil
    let storage = try directory.openLogs(on: machine, random: random.stream("storage"))
    if storage.wasJournalDamaged { power?.journalWasDamaged() }
    power?.shortenedLogs = storage.shortenedLogs
    securities = try configuration.clientListeners.map {
      try ListenerSecurity($0, configuration, on: loop, directory.files, secrets: machine.secrets, log: log)
    }
    let cluster = ClusterView(nodeID: configuration.nodeID, incarnation: incarnation, file: configuration.values)
    var previousEpoch: BrokerEpoch = storage.isWhole ? directory.restoredEpoch ?? directory.cleanEpoch ?? .none : .none
    if directory.restoredEpoch != nil {
      try storage.directory.markRestored(epoch: previousEpoch)
      if previousEpoch == .none { previousEpoch = .uncleanCopy }
    }
    lifecycle = BrokerLifecycle(
      directory, controller, quorum, incarnation: cluster.incarnation, previousEpoch: previousEpoch)
    let data = DataLoop(loop, cluster, storage, log: log)
    let calls = ControllerCalls(loop, controller, lifecycle)
    let leaders = LeaderAnswers(data)
    let toBrokers = configuration.interBrokerListener.name
    let security = securities.first { $0.listener.name == toBrokers }?.toPeers(refusals) ?? PeerSecurity()
    let network = BrokerNetwork(listener: toBrokers, security: security, controller: calls, leaders: leaders)
    partitions = HostedPartitions(data, network)
    if let bucket = machine.bucket {
      partitions.use(bucket, cluster: directory.clusterID, files: machine.files, random: random.stream("bucket"))
    } else if storage.directory.hasBucketGuard {
      throw ConfigurationError(
        "some records of \(configuration.logDirectory) are only in a bucket. Put the bucket's settings back; to do "
          + "without it, run `streamsocial log download` with them first")
    }
    backup = data.tiers.map { [partitions] in BackupRounds($0, partitions, calls) }
    let handlers = BrokerHandlers(
      directory, partitions, calls, leaders, network, random: random, secrets: machine.secrets)
    self.handlers = handlers
    handlers.logs.backup = backup
    handlers.logs.power = power
    handlers.logs.refusals = refusals
    handlers.logs.shares = ShareReporter(handlers.shareFetch)
    handlers.logs.store = machine.bucket.map { ($0, configuration.bucket?.url ?? "") }
    server = RequestServer(loop, configuration, cluster, isForClients: true, log: log) { $0.clients?(handlers) }
    // A long poll would otherwise stay until its time is up.
    server.sessionEnded = { [largeBatches = handlers.largeBatches, shareFetch = handlers.shareFetch] session in
      shareFetch.connectionEnded(session.number)
      _ = session.waitingFetch?.tryToComplete(isLast: true)
      largeBatches.forget(session.number)
    }
    partitions.metadata.handled = { [weak self] in
      self?.checkRegistration()
      if let self { self.power?.metadataChanged(self.partitions) }
      self?.handlers.metadataChanged()
      self?.openToClients()
    }
    partitions.diskChecked = { [weak self, control = machine.control] isHung in
      guard let self else { return }
      self.server.connections.isDiskHung = isHung
      control.submit { self.lifecycle.watchdog.dataLoopReported(isHung: isHung) }
    }
    quorum.subscriber = partitions.metadata
  }

  var data: DataLoop { partitions.data }

  /// Binds the clients' ports. An error names the port that is not available. Connections are refused until the broker
  /// is registered.
  func bind() throws(NetworkError) { for security in securities { try server.connections.bind(security) } }

  func entered(_ state: BrokerState, _ epoch: BrokerEpoch) {
    self.state = state
    partitions.isRunning = state == .running
    data.cluster.brokerEpoch = epoch
    openToClients()
  }

  /// Acts once on this start's registration.
  private func checkRegistration() {
    let cluster = data.cluster
    guard let committed = committedAtStart, cluster.knowsThisStart, let own = cluster.image.broker(cluster.nodeID)
    else {
      return
    }
    committedAtStart = nil
    do throws(LogError) { try data.storage.directory.removeRestoredMarker() } catch {
      data.log.warn("cannot remove the marker of a restore", "error=\"\(error)\"")
    }
    // A broker's epoch is the offset of its registration. If that offset was committed before, the controllers have
    // lost records, and have continued without them.
    let registration = Offset(own.epoch.rawValue)
    if registration < committed {
      data.log.error("the controllers have lost metadata", "committed=\(committed) registration=\(registration)")
      recordMetadataLoss(.truncated)
    } else if own.mayHaveLostMetadata {
      data.log.error(
        "most controllers have new or older disks, and may have lost metadata", "registration=\(registration)")
      recordMetadataLoss(.election)
    }
  }

  private func recordMetadataLoss(_ cause: DataLoss.Cause) {
    let name = TopicPartition(TopicName.clusterMetadata, PartitionID(0))
    // The ledger retries a failed write.
    try? data.storage.losses.record(DataLoss(cause, name, Offset.zero..<Offset.zero, at: data.wallClock))
  }

  /// Lets clients in once the controller has registered this start of the broker and its metadata includes that. Until
  /// then its metadata may predate the restart. Apache Kafka also waits until the broker is unfenced.
  private func openToClients() {
    guard !isOpen, !data.isClosed, data.cluster.knowsThisStart, partitions.metadata.areHandled,
      state == .recovering || state == .running
    else { return }
    isOpen = true
    backup?.start()
    do throws(NetworkError) { try server.connections.listen() } catch { data.failed?("\(error)") }
  }

  /// Ends all connections, closes the logs, and then runs `done`.
  func close(epoch: BrokerEpoch, done: @escaping () -> Void) {
    server.close()
    partitions.close()
    handlers.close()
    power?.close()
    data.storage.close(brokerEpoch: epoch, done: done)
  }

  /// Breaks the reference cycles. Nothing may run on the loops any more.
  func release() {
    server.release()
    handlers.release()
    partitions.release()
    lifecycle.release()
  }
}
