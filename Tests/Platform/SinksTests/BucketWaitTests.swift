import ClusterQueries
import Erasure
import Primitives
import Sinks
import Social
import Testing
import Wire

/// Two brokers whose reports show no lag and no pending deletion, as those of a broker that leads nothing do.
private final class IdleBrokers: ClusterLink, EraserHost {
  static let topic = "user-actions-history"

  /// What the metadata names. It may be stale.
  var leader: Int32 = 1
  /// From when on that broker leads.
  var leadsFrom: Int64 = 0
  var backupLag: Int64 = 100
  var now: Int64 = 0
  let seeds = ["broker:1"]

  func wait(until goal: BucketWait.Goal) throws {
    let cluster = ErasedCluster(.source, servers: seeds[0], link: self, on: self)
    _ = try BucketWait(goal, topics: [Self.topic], on: self, timeout: 10_000).run(in: cluster)
  }

  func send<Request: RequestMessage>(
    _ requests: [(address: String, request: Request)], versions: ClosedRange<Int16>
  ) -> [Result<Request.Response, QueryError>] {
    let answers: [Any] = [metadata, offsets, report]
    let answer = answers.compactMap { $0 as? Request.Response }[0]
    return requests.map { _ in .success(answer) }
  }

  private var metadata: MetadataResponse {
    var response = MetadataResponse()
    response.brokers = [Int32(1), 2].map { id in
      var broker = MetadataResponse.MetadataResponseBroker()
      (broker.nodeId, broker.host, broker.port) = (id, "broker", id)
      return broker
    }
    response.topics = [.init()]
    response.topics[0].name = Self.topic
    response.topics[0].partitions = [.init()]
    response.topics[0].partitions[0].leaderId = leader
    return response
  }

  private var offsets: ListOffsetsResponse {
    var response = ListOffsetsResponse()
    response.topics = [.init()]
    response.topics[0].name = Self.topic
    response.topics[0].partitions = [.init()]
    response.topics[0].partitions[0].offset = 5
    response.topics[0].partitions[0].errorCode = now < leadsFrom ? ErrorCode.notLeaderOrFollower.rawValue : 0
    return response
  }

  private var report: DescribeLogDirsResponse {
    var report = BucketReport()
    report.backupLag = backupLag
    var response = DescribeLogDirsResponse()
    response.bucket = report
    return response
  }

  func pause(milliseconds: Int64) { now += milliseconds }
  func report(_ progress: String) {}

  // The wait needs none of these.
  func checkStop() {}
  func newID() -> EventID { fatalError() }
  func connect(toMirror servers: String) -> any ClusterLink { fatalError() }
  func append(_ records: [Erasure.StoredRecord], to log: LogName) -> Int64 { fatalError() }
  func resultReaders() -> [LogReader] { fatalError() }
  func clean(_ cleaning: ResultCleaning) { fatalError() }
  func offset(of log: LogName, at edge: LogEdge) -> Int64 { fatalError() }
  func read(_ log: LogName, from offset: Int64, upTo end: Int64) -> LogPiece { fatalError() }
}

struct BucketWaitTests {
  @Test(arguments: [BucketWait.Goal.backedUp, .deleted])
  func reportsDoNotCoverAPartitionWithoutALeader(goal: BucketWait.Goal) {
    let brokers = IdleBrokers()
    brokers.leader = -1
    #expect(throws: ErasureRefusal.self) { try brokers.wait(until: goal) }
  }

  @Test(arguments: [BucketWait.Goal.backedUp, .deleted])
  func staleMetadataDoesNotProveALeader(goal: BucketWait.Goal) {
    let brokers = IdleBrokers()
    brokers.leadsFrom = .max
    #expect(throws: ErasureRefusal.self) { try brokers.wait(until: goal) }
  }

  @Test func theLagMustBeShorterThanTheConfirmedLeadership() throws {
    let brokers = IdleBrokers()
    (brokers.leadsFrom, brokers.backupLag) = (3000, 1000)
    try brokers.wait(until: .backedUp)
    #expect(brokers.now == 4250)
  }
}
