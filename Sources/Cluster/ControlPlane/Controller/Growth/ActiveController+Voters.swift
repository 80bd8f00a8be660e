import Metadata
import Primitives
import Wire

/// The quorum as its leader sees it.
public struct QuorumView: Equatable, Sendable {
  var leader = BrokerID.none
  /// Empty if the controller runs without a quorum. Then every node may register.
  var voters: [BrokerID] = []
  var observers: [BrokerID] = []
  /// The voters and observers that had all records a moment ago.
  var inSync: Set<BrokerID> = []
  /// Whether the voters are in the log, and not only in the settings.
  var isStored = false
  /// Whether a new controller can count as in sync only after one more record.
  package var awaitsRecord = false

  init() {}

  public init(leader: BrokerID, voters: [BrokerID], observers: [BrokerID], inSync: Set<BrokerID>, isStored: Bool) {
    self.leader = leader
    self.voters = voters
    self.observers = observers
    self.inSync = inSync
    self.isStored = isStored
  }
}

/// AddRaftVoter or RemoveRaftVoter (KIP-853). The controller only checks it and turns `kraft.version` on. After a
/// response without an error, the quorum makes the change.
package protocol VoterRequest: ControllerRequest {
  var voterId: Int32 { get }
  var voterDirectoryId: UUID128 { get }
}

extension ActiveController {
  fileprivate mutating func prepareVoterChange(
    _ id: BrokerID, isAdded: Bool, clusterID: String?, at now: Instant, into effects: inout [ControllerEffect]
  ) -> Refusal? {
    if let clusterID, clusterID != configuration.clusterID {
      return Refusal(code: .inconsistentClusterId, message: "This is cluster \(configuration.clusterID).")
    }
    if quorum.voters.contains(id) == isAdded {
      return isAdded
        ? Refusal(code: .duplicateVoter, message: "Node \(id) is a voter already.")
        : Refusal(code: .voterNotFound, message: "Node \(id) is not a voter.")
    }
    if !isAdded, quorum.voters.count == 1 { return Refusal(message: "Node \(id) is the only voter.") }
    if isAdded, image.isRetiring(id) { return Refusal(message: "Node \(id) is removed, or is being removed.") }
    if isAdded, !image.isController(id) {
      return Refusal(message: "Node \(id) is not a running controller. Start it with controller in process.roles.")
    }
    allowVoterChanges(at: now, into: &effects)
    return nil
  }

  /// Apache Kafka skips this record, and takes the level from the quorum's own records.
  mutating func allowVoterChanges(at now: Instant, into effects: inout [ControllerEffect]) {
    guard image.level(of: .quorum) == 0 else { return }
    append([.featureLevel(Feature.quorum.name, Feature.quorum.levels.upperBound)], at: now, into: &effects)
  }
}

extension AddRaftVoterRequest: VoterRequest {
  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> AddRaftVoterResponse {
    let refusal = controller.prepareVoterChange(
      BrokerID(voterId), isAdded: true, clusterID: clusterId, at: now, into: &effects)
    return failed(refusal?.code ?? .none, refusal?.message)
  }

  public func failed(_ code: Int16, _ message: String) -> AddRaftVoterResponse {
    var response = AddRaftVoterResponse()
    response.errorCode = code
    response.errorMessage = code == 0 ? nil : message
    return response
  }
}

extension RemoveRaftVoterRequest: VoterRequest {
  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> RemoveRaftVoterResponse {
    let refusal = controller.prepareVoterChange(
      BrokerID(voterId), isAdded: false, clusterID: clusterId, at: now, into: &effects)
    return failed(refusal?.code ?? .none, refusal?.message)
  }

  public func failed(_ code: Int16, _ message: String) -> RemoveRaftVoterResponse {
    var response = RemoveRaftVoterResponse()
    response.errorCode = code
    response.errorMessage = code == 0 ? nil : message
    return response
  }
}
