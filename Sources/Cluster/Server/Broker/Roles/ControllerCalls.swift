import BackupRounds
import Controller
import Machine
import Metadata
import Partitions
import Primitives
import Quorum
import Wire

/// The data loop's calls to the active controller. They go through the control loop, and the answers come back.
///
/// Unchecked: `client` and `lifecycle` are used only on the control loop.
final class ControllerCalls: ControllerLink, QuorumLink, @unchecked Sendable {
  private let loop: any Loop
  private let client: ControllerClient
  private let lifecycle: BrokerLifecycle

  init(_ loop: any Loop, _ client: ControllerClient, _ lifecycle: BrokerLifecycle) {
    self.loop = loop
    self.client = client
    self.lifecycle = lifecycle
  }

  /// `done` gets nil if there is no response in time. `sender` is the client that sent the request. Nil if this broker
  /// asks for itself.
  func call<Request: ControllerRequest>(
    _ request: Request, version: Int16 = Request.validVersions.upperBound, from sender: Sender? = nil,
    timeout: TimeSpan, _ done: @escaping (Request.Response?) -> Void
  ) {
    let done = back(done)
    client.loop.submit { self.client.call(request, version: version, from: sender, timeout: timeout, done) }
  }

  func describeQuorum(
    _ request: DescribeQuorumRequest, version: Int16, _ done: @escaping (DescribeQuorumResponse) -> Void
  ) {
    let done = back(done)
    client.loop.submit {
      self.client.describeQuorum(request, version: version, deadline: self.client.loop.now + .seconds(5), done)
    }
  }

  func alterPartition(
    _ request: AlterPartitionRequest, timeout: TimeSpan, _ done: @escaping (AlterPartitionResponse?) -> Void
  ) {
    call(request, timeout: timeout, done)
  }

  func metadataApplied(upTo end: Offset, logEnds: [ReplicaLogEnd]) {
    client.loop.submit { self.lifecycle.applied(end - 1, logEnds: logEnds) }
  }

  func noteBusy(_ partitions: [TopicIDPartition]) { client.loop.submit { self.client.noteBusy(partitions) } }

  func noteLoads(_ report: LoadReport) { client.loop.submit { self.lifecycle.loads.note(report) } }

  /// A function that any thread may call once. It runs `done` on the data loop.
  private func back<Answer: Sendable>(_ done: @escaping (Answer) -> Void) -> @Sendable (Answer) -> Void {
    let parcel = Parcel(done)
    return { [loop] answer in loop.submit { parcel.open()(answer) } }
  }
}
