import Metadata
import Primitives
import Wire

/// Identifies a request to the controller, so that its response can be sent. Chosen by the shell.
public struct ControllerRequestToken: TypedNumber {
  public var rawValue: UInt64
  public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// Everything that can happen to a `ControllerState`.
public enum ControllerEvent: Sendable {
  /// This node leads the quorum in `epoch`. `image` contains every record below `nextOffset`. All of them are
  /// committed, and the next appended record gets `nextOffset`. The processes of `unreachable` brokers are known to be
  /// gone: these brokers are fenced at once, the others get a new session.
  case becameActive(epoch: LeaderEpoch, image: MetadataImage, nextOffset: Offset, unreachable: [BrokerID])
  /// This node no longer leads, or the quorum rejected a batch. All open requests fail with `notController`.
  case resigned
  /// Every record below this offset is committed.
  case committed(upTo: Offset)
  /// `from` is the client whose quota applies.
  case request(ControllerRequestToken, any ControllerRequest, version: Int16, from: RequestClient? = nil)
  /// The broker's process is gone: its connection broke and a new one was refused. With an epoch, this is ignored if
  /// the broker has registered again since then.
  case brokerUnreachable(BrokerID, epoch: BrokerEpoch?)
  /// The broker's node was last heard at this time, before this controller became active. Its session began then.
  case brokerSilent(BrokerID, since: Instant)
  /// This node did not run for so long. That time does not count against the brokers' sessions.
  case stalled(TimeSpan)
  /// The partitions that clients write to, as far as this node knows. Large changes begin with them. Nothing else
  /// depends on this list.
  case busyPartitions([TopicIDPartition])
  /// Who votes and who follows. It comes before `becameActive`, before requests, and several times a second.
  case quorumChanged(QuorumView)
  /// The quorum has appended records of its own. The controller's next record gets this offset.
  case logAdvanced(to: Offset)
  /// `nextDeadline` has been reached. Has no effect at any other time.
  case timer
}

/// What the shell has to do, in this order.
public enum ControllerEffect: Sendable {
  /// Propose the records to the quorum as one atomic batch in `epoch`. While the controller is active, it hears of all
  /// other records, so it counts offsets itself: the first record must get `firstOffset`. If the quorum rejects the batch or
  /// gives it another offset, the controller's state differs from the log. Then send `.resigned`, and let the node give
  /// up its leadership.
  case append(epoch: LeaderEpoch, firstOffset: Offset, records: [MetadataRecord])
  /// Send the response, which has the request's `Response` type. Everything that it depends on is committed.
  case reply(ControllerRequestToken, any ResponseMessage)
  /// This node is not the active controller. The request must go to another node.
  case notController(ControllerRequestToken)
}
