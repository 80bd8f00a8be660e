import ClusterQueries
import CommitLog
import Erasure
import Primitives
import Sinks
import Social
import Wire

/// Users who post and delete, a group that reads them, and the shipped eraser with its real questions.
///
/// One erasure runs amid the accidents, and may be killed. A second one runs in the healthy cluster, meets one
/// `Hindrance`, and must come to its end. `ErasureInvariants` says what must hold.
final class ErasureWorkload: Workload {
  /// Something that the eraser must wait for. Each would hide that it does not wait for another, so a history has one.
  private enum Hindrance {
    /// These begin before the history is written.
    case slowGroup, slowMirror, slowBackup
    /// These begin when the events are deleted.
    case absentBucket, absentReplica
  }

  private static let counts = PartitionCounts(userActions: 1, contentInteractions: 1, systemEvents: 1)
  private static let group = "reports"
  private static let hindranceLasts = TimeSpan.seconds(5)

  private unowned let storm: NodeStorm
  private let region: Region
  private lazy var mirror = storm.standby.map { Region($0, client: "eraser") }
  private var random: RandomSource
  private var invariants: ErasureInvariants
  private var counters = EraserCounters()
  private var logEnd: Int64 = 0
  /// The hindrance that is still to come.
  private var hindrance: Hindrance?

  init(_ storm: NodeStorm) {
    self.storm = storm
    region = Region(storm, client: "eraser")
    random = RandomSource(seed: storm.seed).stream("erasure")
    invariants = ErasureInvariants(storm: storm)
  }

  func begin() throws {
    for topic in SocialTopic.allCases {
      region.create(topic: topic.nameInCluster, settings: [("retention.ms", "-1"), ("segment.ms", "86400000")])
    }
    let host = makeHost(killedAfter: .seconds(60))
    try postAndDelete(on: host)
    region.findCoordinator(of: Self.group, type: 0)
    letGroupRead()
    guard let servers = mirror?.seeds.first else { return }
    try host.insist(renewsFirst: true) { try KnownMirrors.note(servers, at: $0) }
  }

  func work() throws {
    let host = makeHost(killedAfter: random.span(in: .seconds(2) ... .seconds(10)))
    do { try erase(on: host) } catch {
      try storm.stopIfBroken()
      storm.cluster.narrate("the eraser ends: \(error)")
      if case ErasureError.damagedEdition = error { throw Violation(text: "X1: \(error)") }
      counters.interruptions += 1
    }
    if host.isKilled { storm.accidents.insert(.action(.interruptCommands)) }
  }

  func conclude() throws {
    storm.standby?.awaitAllInSync("X5")
    let host = makeHost(killedAfter: .seconds(240))
    hindrance = possibleHindrances.randomElement(using: &random)
    do {
      try postAndDelete(on: host)
      if hindrance != .slowGroup { letGroupRead() }
      try eraseWhenUncontested(on: host)
    } catch {
      try storm.stopIfBroken()
      throw Violation(text: "X5: the erasure does not end: \(error)")
    }
    storm.awaitAllInSync("X5")
  }

  func count(into counters: inout WorldCounters) { counters.eraser = self.counters }

  /// Does what the eraser's refusal says: deletes the folders of disks, and lowers the time for which the bucket keeps
  /// pieces aside.
  private func giveUp(_ copies: CopiesSetAside) {
    let isHere = copies.servers == region.name
    guard let holder = isHere ? storm : storm.standby, let nodes = isHere ? region : mirror else { return }
    let data = "/data/"
    for (broker, path) in copies.places where path.hasPrefix(data) {
      let directory = LogDirectory(path: "/data", fileSystem: holder.cluster.hosts[Int(broker) - 1].disk)
      try? directory.removeFolder(named: String(path.dropFirst(data.count)))
    }
    guard copies.places.contains(where: { !$0.path.hasPrefix(data) }) else { return }
    for index in holder.present {
      holder.cluster.ownSettings[index] = ["streamsocial.stray.retention.ms=1"]
      nodes.kill(index)
      nodes.start(index)
      holder.awaitAllInSync("X5")
    }
  }

  private func makeHost(killedAfter life: TimeSpan) -> SimulatedEraserHost {
    SimulatedEraserHost(region, mirror: mirror, killedAfter: life, seed: random.next())
  }

  // MARK: users and their readers

  /// Writes four posts, and deletes two of any age.
  private func postAndDelete(on host: SimulatedEraserHost) throws {
    func write(_ action: Event.Action) throws -> Event {
      let event = Event(id: host.newID(), user: 7, action)
      let record = Erasure.StoredRecord(timestamp: host.now, value: event.json)
      logEnd = try host.append([record], to: ErasureInvariants.events) + 1
      try host.pause(milliseconds: 10)
      return event
    }
    for _ in 0..<4 {
      let word = WordHolder.word(invariants.posts.count)
      let post = try write(.post(text: word))
      invariants.posts.append(.init(id: post.postID, word: word, offset: logEnd - 1))
    }
    let living = invariants.posts.indices.filter { invariants.posts[$0].state == .living }
    for index in living.shuffled(using: &random).prefix(2) {
      _ = try write(.delete(invariants.posts[index].id))
      invariants.posts[index].state = .deleted
    }
  }

  private func letGroupRead() {
    invariants.groupPosition = logEnd
    region.commit([ErasureInvariants.events.place: logEnd], of: Self.group)
  }

  // MARK: the eraser

  /// Waits as `erase --now` does, because a killed eraser counts as alive for a while.
  private func eraseWhenUncontested(on host: SimulatedEraserHost) throws {
    var mayMeetMove = storm.world.features.contains(.growth)
    while true {
      do {
        return try erase(on: host)
      } catch ErasureError.stillOnDisk where mayMeetMove {
        // A replica that was copied after the cut has no segment that ends there. The next erasure makes new cuts.
        mayMeetMove = false
      } catch ErasureError.contested {
        try host.pause(milliseconds: 1000)
      } catch let copies as CopiesSetAside {
        giveUp(copies)
      }
    }
  }

  private func erase(on host: SimulatedEraserHost) throws {
    host.reported = { [unowned self] progress in
      if progress.hasPrefix("copying") { hinderCopies() }
      if progress.hasPrefix("waiting for the group") { letGroupRead() }
    }
    let link = WatchedLink(region: region, host: host) { [unowned self] offset in
      counters.deletions += 1
      invariants.checkDeletion(before: offset)
      hinderRemoval()
    }
    var periods = ErasurePass.Periods(within: 0)
    periods.forDisks = 60_000
    // A mirror may wait 30 s for the answer of a source that has just lost power.
    periods.forReaders = 40_000
    let site = try ClusterSite(
      ErasedCluster(.source, servers: region.name, link: link, on: host), on: host, counts: Self.counts,
      ClusterSite.Options(bucketTimeoutMilliseconds: periods.forDisks))
    var pass = ErasurePass(site, counts: Self.counts, periods: periods)
    _ = try pass.advance(anew: true)
    let buckets = try site.waitForDeletedFiles()
    invariants.checkErased()
    counters.erasures += 1
    if mirror != nil, !buckets.isEmpty { counters.erasuresWithMirrorAndBucket += 1 }
  }

  // MARK: hindrances

  private var possibleHindrances: [Hindrance] {
    var all: [Hindrance] = [.slowGroup, .absentReplica]
    if mirror != nil { all.append(.slowMirror) }
    if storm.world.features.contains(.backup) { all += [.slowBackup, .absentBucket] }
    return all
  }

  private func hinderCopies() {
    if hindrance == .slowBackup { hinder { $0.bucket?.bucket.isAway = $1 } }
    guard hindrance == .slowMirror else { return }
    hinder { storm, isCut in
      for east in storm.cluster.hosts {
        for west in storm.standby?.cluster.hosts ?? [] { storm.cluster.world.network.cut(east.name, west.name, isCut) }
      }
    }
  }

  private func hinderRemoval() {
    if hindrance == .absentBucket { hinder { $0.bucket?.bucket.isAway = $1 } }
    guard hindrance == .absentReplica,
      let node = region.replicas(of: ErasureInvariants.events.place).randomElement(using: &random)?.node
    else { return }
    region.kill(node)
    hinder { storm, isDown in
      storm.keptDown = isDown ? [node] : []
      storm.start(node)
    }
  }

  /// Turns the hindrance on now, and off after a while.
  private func hinder(_ turn: @escaping (NodeStorm, _ isOn: Bool) -> Void) {
    if let hindrance { storm.cluster.narrate("the eraser's hindrance: \(hindrance)") }
    hindrance = nil
    turn(storm, true)
    storm.cluster.world.schedule(after: Self.hindranceLasts) { [weak storm] in
      if let storm { turn(storm, false) }
    }
  }
}

/// The eraser's link to its cluster. It tells when events are about to be deleted, and ends with its machine.
private struct WatchedLink: ClusterLink {
  let region: Region
  let host: SimulatedEraserHost
  let willDeleteEvents: (_ before: Int64) -> Void

  var seeds: [String] { region.seeds }

  func send<Request: RequestMessage>(
    _ requests: [(address: String, request: Request)], versions: ClosedRange<Int16>
  ) -> [Result<Request.Response, QueryError>] {
    if host.isKilled { return requests.map { _ in .failure(QueryError(.refused, "the eraser is killed")) } }
    let deletions = requests.compactMap { $0.request as? DeleteRecordsRequest }.flatMap(\.topics)
    for topic in deletions where topic.name == ErasureInvariants.events.topic {
      for row in topic.partitions { willDeleteEvents(row.offset) }
    }
    return region.send(requests, versions: versions)
  }
}

/// Counts events, to check that all kinds happen in a series of runs.
package struct EraserCounters: SimulationCounters {
  package var deletions = 0
  package var interruptions = 0
  package var erasures = 0
  package var erasuresWithMirrorAndBucket = 0

  package init() {}
}
