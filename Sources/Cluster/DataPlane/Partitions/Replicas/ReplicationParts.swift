import Metadata
import Peers
import Primitives
import Replication
import Wire

/// Where the broker's partitions send their requests to the controller. Calls and answers are on the data loop.
package protocol ControllerLink: AnyObject {
  /// `done` gets nil if there is no response in time.
  func alterPartition(
    _ request: AlterPartitionRequest, timeout: TimeSpan, _ done: @escaping (AlterPartitionResponse?) -> Void)
  /// The partitions have the metadata below `end`. `logEnds` are those of partitions without in-sync replicas.
  func metadataApplied(upTo end: Offset, logEnds: [ReplicaLogEnd])
  /// Clients write to these partitions.
  func noteBusy(_ partitions: [TopicIDPartition])
  /// The disk, and the loads that have changed since the last call.
  func noteLoads(_ report: LoadReport)
}

/// Hears early when a leader may have died.
package protocol LeaderWatcher: AnyObject {
  /// This broker lost its connection to a leader that it follows.
  func lostConnection(to broker: BrokerID)
  /// This broker is connected to a leader that it follows, for the first time or again.
  func connected(to broker: BrokerID)
  func metadataChanged()
}

/// How a broker reaches the others.
package struct BrokerNetwork {
  /// The name of the brokers' listener.
  package let listener: String
  package let security: PeerSecurity
  let controller: any ControllerLink
  let leaders: any LeaderWatcher

  package init(listener: String, security: PeerSecurity, controller: any ControllerLink, leaders: any LeaderWatcher) {
    self.listener = listener
    self.security = security
    self.controller = controller
    self.leaders = leaders
  }
}

/// The parts that carry out the effects of all partitions, so that many share one request or sync.
final class ReplicationParts {
  let fetchers: ReplicaFetchers
  let proposals: ProposalSender
  let flusher: LogFlusher
  let acknowledgements: Acknowledgements
  let busy = BusyPartitions()
  let replicaLagTimeMax: TimeSpan
  /// An empty array with capacity. It is only exchanged.
  @exclusivity(unchecked) var spareEffects: [ReplicationEffect] = []

  init(_ data: DataLoop, _ network: BrokerNetwork) {
    flusher = LogFlusher(data)
    fetchers = ReplicaFetchers(data, network)
    proposals = ProposalSender(data, network.controller)
    acknowledgements = Acknowledgements(data.loop)
    replicaLagTimeMax = data.cluster.file.span(.replicaLagTimeMaxMs)
  }

  /// Forgets the partitions, because they hold this object.
  func release() {
    fetchers.release()
    proposals.release()
    flusher.release()
    acknowledgements.release()
  }
}
