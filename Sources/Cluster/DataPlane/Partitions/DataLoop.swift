import LogStore
import Machine
import Primitives
import Records
import Wire

/// The loop of a broker's clients and partitions, with what all its parts share: clock, timer, metadata, logs and
/// counters. It knows none of these parts.
package final class DataLoop {
  package let loop: any Loop
  package let log: Logger
  package let cluster: ClusterView
  package let storage: LogStore
  package let deadlines: DeadlineQueue
  package let metrics = DataMetrics()
  let endOfTurn: EndOfTurn
  let disk: DiskReader
  let codecs = SpareCodecs()
  // Each write changes it, and nothing else runs meanwhile.
  @exclusivity(unchecked) var pace = ReadPace()
  /// Fetches that wait until `pace` lets them go on.
  var restingReaders: [() -> Void] = []
  var (leaderThrottle, followerThrottle) = (Throttle(), Throttle())
  /// How often this broker has truncated a mirror's copy.
  var mirrorTruncations: Int64 = 0
  /// Nil without a bucket.
  package internal(set) var tiers: Tiers?
  /// From here on `LogStore` closes the logs. Requests that still arrive must not reach them.
  package private(set) var isClosed = false
  /// Ends the process, because it can no longer keep its guarantees.
  package var failed: ((String) -> Void)?
  /// Restarts the broker, because a log that is in use is damaged. As after a kill, the broker leaves ISR and ELR
  /// before it copies the log again.
  package var restart: ((String) -> Void)?
  /// Sends a request to another broker. The response is nil if none arrives in time.
  package var askBroker: ((DescribeLogDirsRequest, BrokerID, @escaping (DescribeLogDirsResponse?) -> Void) -> Void)?
  private var tick: LoopTick

  package init(_ loop: any Loop, _ cluster: ClusterView, _ storage: LogStore, log: Logger) {
    self.loop = loop
    self.cluster = cluster
    self.storage = storage
    self.log = log
    deadlines = DeadlineQueue(loop)
    endOfTurn = EndOfTurn(loop)
    disk = DiskReader(loop)
    tick = LoopTick(
      sessionTimeout: cluster.file.span(.brokerSessionTimeoutMs),
      requestTimeout: cluster.file.span(.controllerQuorumRequestTimeoutMs))
    storage.loop = loop
    storage.atEndOfTurn = { [endOfTurn] in endOfTurn.add($0) }
  }

  package var now: Instant { loop.now }
  /// When this turn of the loop began. For many purposes this is exact enough, and it costs nothing.
  package var turnBegan: Instant { loop.wokenAt }
  /// The time for new timestamps: see `RetentionClock`. Milliseconds since 1970.
  package var wallClock: Int64 { max(loop.wallClock, storage.latestTime) }
  /// Until this moment, other brokers may have taken over from this one without its knowledge; see `LoopTick`.
  package var unsureUntil: Instant { tick.unsureUntil(at: now, wallClock: loop.wallClock) }

  /// Runs `work` once before the loop sleeps.
  package func atEndOfTurn(_ work: @escaping () -> Void) { endOfTurn.add(work) }

  /// Must be called when settings of brokers have changed.
  func updateThrottles() {
    let settings = cluster.settings
    leaderThrottle.bytesPerSecond = Double(settings.integer(.leaderReplicationThrottledRate))
    followerThrottle.bytesPerSecond = Double(settings.integer(.followerReplicationThrottledRate))
  }

  /// Calls `upkeep` four times a second.
  func start(upkeep: @escaping (Instant) -> Void) {
    // Not weak, because that would make each use of this object slower. `release` removes them.
    deadlines.start { self.timerFired(upkeep) }
    loop.endOfTurn = {
      self.endOfTurn.perform()
      self.deadlines.arm(self.tick.next)
    }
  }

  private func timerFired(_ upkeep: (Instant) -> Void) {
    let (moment, wallClock) = (now, loop.wallClock)
    tick.noticeSleep(at: moment, wallClock: wallClock)
    // Thousands of long polls may end at the same moment. A later turn handles the rest.
    loop.timed("deadlines") { deadlines.perform(dueAt: moment, until: moment + .milliseconds(10)) }
    if moment >= tick.next {
      tick.begin(at: moment, wallClock: wallClock)
      upkeep(moment)
      loop.timed("upkeep of logs") { storage.tick(at: moment, wallClock: wallClock) }
    }
    deadlines.arm(tick.next)
  }

  func close() {
    deadlines.close()
    isClosed = true
  }

  /// Forgets all work, because it holds the loop's parts.
  func release() {
    loop.endOfTurn = nil
    askBroker = nil
    storage.defersCompaction = nil
    storage.journal?.release()
    deadlines.release()
    endOfTurn.release()
    disk.release()
    tiers?.release()
    tiers = nil
  }
}
