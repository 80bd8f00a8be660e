import EventLoop
import Feeds
import HTTPServer
import KafkaClient
import Primitives
import Results
import Sinks
import Social

/// Serves `GET /v1/stream` with server-sent events. It runs on the loop's thread.
///
/// One reader fills a ring for all streams. A stream only has a position in the ring, and takes events when its socket
/// has space. So slow streams need no memory. If a stream is too far behind, it reads from the log until the ring has
/// the rest. Idle streams are parked in a `ListenerIndex`.
final class Streams: @unchecked Sendable {
  private let loop: EventLoop
  private let reader: SocialReader
  private let bootstrapServers: String
  private let marks: StreamMarks
  private let queue: ReviewQueue
  let partitions: PartitionNumbers

  private(set) var ring: EventRing
  private var open: [ObjectIdentifier: (listener: Listener, stream: PulledStream)] = [:]
  private let index = ListenerIndex()
  private var replays: [ObjectIdentifier: Replay] = [:]
  /// Streams that wait for their turn to read from the log.
  private var waiting: [ObjectIdentifier] = []
  /// Streams that began or had a gap while the results were behind the ring, with the seconds that they have waited.
  private var uninformed: [ObjectIdentifier: Int] = [:]
  private var isInforming = false
  /// The number of events that were sent to closed streams.
  private var sentBefore = 0
  /// The ring has no records before these offsets.
  private var erasedBelow: [PartitionName: Int64] = [:]

  private struct Start {
    var position: StreamPosition
    /// Nil unless the client continues an earlier stream.
    var id: StreamID?
    var hasGap = false
  }

  private struct Replay {
    var log: LogReplay
    var isReading = false
    /// After this time, others that wait get its place.
    let turnEnd = MonotonicClock.nanoseconds + 1_000_000_000
  }

  private static let maximumReplays = 4
  private static let longestSilenceSeconds = 8
  /// The largest size of records from the log that wait for a stream.
  private static let replayBytes = 256 << 10

  init(_ loop: EventLoop, _ reader: SocialReader, _ producer: GatewayProducer, bootstrapServers: String, _ partitions: PartitionNumbers) {
    self.loop = loop
    self.reader = reader
    self.bootstrapServers = bootstrapServers
    self.partitions = partitions
    ring = EventRing(partitions: partitions.count)
    marks = StreamMarks(loop, producer, bootstrapServers: bootstrapServers, partitions)
    queue = ReviewQueue(loop, reader.place, partitions.counts)
    queue.doubts = { [weak self] in self?.doubts() ?? [] }
    queue.ring = { [weak self] in self?.ring }
    queue.answered = { [weak self] in self?.resume() }
  }

  var reviews: Reviews { queue.reviews }
  /// Whether every partition has been read, so that streams can have a position.
  var isReady: Bool { ring.position != nil }
  var count: Int { open.count }
  /// The number of events that were sent to streams since the start.
  var sent: Int { open.values.reduce(sentBefore) { $0 + $1.listener.events } }
  /// The number of streams that are behind the ring.
  var replayCount: Int { index.active.count { $0.number == nil } }

  // MARK: - Opening

  /// Begins at the client's last position, or at the current end of the log.
  func answer(_ request: HTTPRequest, _ caller: Caller, _ responder: HTTPResponder) {
    do throws(Refusal) {
      let filter = try StreamFilter(request, caller)
      guard let end = ring.position else { throw .notReady("some partitions of the log have not been read yet") }
      guard let last = request.lastEventID, !last.isEmpty else { return prepare(filter, Start(position: end), responder) }
      var (id, text) = StreamID.split(last, partitions)
      id.time = min(id.time, EventLoop.wallClockMilliseconds + EventRing.clockTolerance)
      let present = Start(position: end, id: id, hasGap: true)
      if let position = StreamPosition(text, partitions) { return check(filter, position, id, responder) }
      if StreamPosition.isAny(text) { return prepare(filter, present, responder) }
      marks.read(text) { [self, id] reading in
        switch reading {
        case .position(let position): check(filter, position, id, responder)
        case .expired: prepare(filter, present, responder)
        case .invalid: responder.respond(Refusal.invalid("Last-Event-ID", "must be the id of an event of this stream").response)
        case .unreachable: responder.respond(Refusal.notReady("the stream's position cannot be read now").response)
        }
      }
    } catch { responder.respond(error.response) }
  }

  /// A position that is ahead of the ring is from a faster gateway. One that is ahead of the log is from a region whose
  /// last records are not here.
  private func check(_ filter: StreamFilter, _ position: StreamPosition, _ id: StreamID, _ responder: HTTPResponder) {
    let isAhead = zip(position.next, ring.next).contains { $0 > $1 ?? .max }
    guard isAhead || id.time > 0 && id.time < ring.wholeAfter else {
      let hasGap = id.time > 0 && ring.hasOtherRecords(before: position, givenAt: id.time)
      return prepare(filter, Start(position: position, id: id, hasGap: hasGap), responder)
    }
    Task.detached { [self] in
      let found = await PositionCheck(bootstrapServers: bootstrapServers, partitions: partitions).check(position, time: id.time)
      loop.submit { [self] in prepare(filter, Start(position: found.position, id: id, hasGap: found.hasGap), responder) }
    }
  }

  private func prepare(_ filter: StreamFilter, _ start: Start, _ responder: HTTPResponder) {
    guard filter.subscriber.viewer.user != nil else { return begin(filter, start, isInformed: true, responder) }
    addRelations(to: filter) { [self] filter, areWhole in
      guard let filter else { return responder.respond(Refusal.notReady("the user's blocks cannot be read now").response) }
      begin(filter, start, isInformed: areWhole, responder)
    }
  }

  /// Reads the viewer's follows, mutes and blocks from the results, and the newer ones from the ring. The filter is nil if
  /// the results cannot be read. `areWhole` is false if they do not reach the ring.
  private func addRelations(to filter: StreamFilter, then done: @escaping (StreamFilter?, _ areWhole: Bool) -> Void) {
    loop.offload { [reader, viewer = filter.subscriber.viewer.user ?? .nobody] in
      try? StreamFilter.Stored(viewer, in: reader)
    } then: { [self] found in
      guard let found else { return done(nil, false) }
      var filter = filter
      let areWhole = filter.inform(found, &ring, partitions)
      done(filter, areWhole)
    }
  }

  /// Call it every second.
  func tick() {
    resume()
    queue.reviews.forget()
    for (id, seconds) in uninformed {
      uninformed[id] = seconds + 1
      // The events still come later, but the client should not rely on a silent stream meanwhile.
      if seconds == Self.longestSilenceSeconds, open[id]?.listener.sayGap() == true { open[id]?.stream.wake() }
    }
    completeRelations()
  }

  private func doubts() -> [StreamEntry] { index.active.flatMap { $0.doubts(&ring) } }

  /// After a gap, in which a viewer may have been blocked.
  private func forgetRelations() {
    for (id, (listener, _)) in open where listener.filter.subscriber.viewer.user != nil {
      listener.isInformed = false
      uninformed[id] = uninformed[id] ?? 0
    }
  }

  private func completeRelations() {
    guard !uninformed.isEmpty, !isInforming else { return }
    isInforming = true
    loop.offload { [reader] in
      try? reader.progress(of: .timeline)
    } then: { [self] progress in
      isInforming = false
      guard let progress, ring.continues(StreamPosition(progress, partitions)) else { return }
      for (id, (listener, _)) in open where uninformed.removeValue(forKey: id) != nil {
        addRelations(to: listener.filter) { [self] filter, areWhole in
          guard open[id] != nil else { return }
          guard let filter, areWhole else { return uninformed[id] = 0 }
          (listener.filter, listener.isInformed) = (filter, true)
          resume(id)
        }
      }
    }
  }

  private func begin(
    _ filter: StreamFilter, _ start: Start, isInformed: Bool, _ responder: HTTPResponder
  ) {
    guard let stream = responder.pulledStream(retryMilliseconds: 1000) else { return }
    let listener = Listener(filter, partitions, at: start.position, after: start.id)
    listener.time = max(listener.time, ring.time)
    listener.isInformed = isInformed
    if partitions.count > StreamMarks.plainCount { listener.shortID = { [marks] in marks.id(of: $0) } }
    let id = ObjectIdentifier(listener)
    listener.reviews = queue.reviews
    listener.onDoubt = { [queue] in queue.wake() }
    if start.hasGap { listener.sayGap() }
    if !isInformed { uninformed[id] = 0 }
    open[id] = (listener, stream)
    index.add(listener)
    stream.next = { [unowned self, unowned listener] space in write(listener, to: space) }
    stream.rested = { [unowned self, unowned listener] in index.sendHeartbeat(to: listener, ring) }
    stream.closed = { [unowned self] in forget(id) }
    if !listener.enter(ring) { replay(id) }
  }

  private func forget(_ id: ObjectIdentifier) {
    if let listener = open[id]?.listener { index.remove(listener) }
    sentBefore += open.removeValue(forKey: id)?.listener.events ?? 0
    waiting.removeAll { $0 == id }
    uninformed[id] = nil
    // A replay that is reading now is closed after the read.
    if let replay = replays[id], !replay.isReading { end(id, replay.log) }
  }

  // MARK: - Events

  func take(_ events: [LogTail.Event]) {
    let now = EventLoop.wallClockMilliseconds
    for event in events {
      switch event {
      case .began(let partition, let offset, let unread):
        index.activateAll(ring)
        ring.began(partition, at: offset, unread: unread, now: now)
        for (listener, _) in open.values { listener.moveBack(partition, to: offset) }
      case .found(let partition, let offset): ring.found(partition, at: offset)
      case .skipped(let partition, let end):
        ring.found(partition, at: end - 1)
        forgetRelations()
      case .read(let entry, _): ring.append(entry, now: now)
      }
    }
    let visited = index.dispatch(&ring)
    for listener in visited.union(index.active) {
      guard let stream = open[ObjectIdentifier(listener)]?.stream, stream.isResting else { continue }
      if listener.hasNews(&ring) { stream.wake() } else { index.parkIfIdle(listener, ring) }
    }
  }

  /// Otherwise a stream that resumes would get texts from the ring that the log no longer has.
  func forgetErased(below offsets: [PartitionName: Int64]) {
    guard offsets != erasedBelow else { return }
    erasedBelow = offsets
    ring.remove(below: partitions.names.map { offsets[$0] ?? 0 })
  }

  func take(_ reports: [DeliveryReport]) { if marks.take(reports) { resume() } }

  /// Continues the streams that wait for a mark or a review.
  func resume() { for listener in index.stalledListeners() { resume(ObjectIdentifier(listener)) } }

  private func resume(_ id: ObjectIdentifier) {
    guard let (listener, stream) = open[id] else { return }
    listener.resume()
    if listener.waitingBytes > 0 || !listener.isStalled { stream.wake() }
  }

  private func write(_ listener: Listener, to space: UnsafeMutableRawBufferPointer) -> Int {
    var filled = 0
    let isInRing = listener.write(from: &ring, to: space, &filled)
    let id = ObjectIdentifier(listener)
    if !isInRing {
      listener.leaveRing()
      replay(id)
    } else if listener.number == nil {
      if replays[id] == nil { replay(id) } else { readMore(id) }
    } else {
      index.parkIfIdle(listener, ring)
    }
    return filled
  }

  // MARK: - From the log

  /// Few streams can read from the log at once. Those whose clients are slow give up their places, and get one again
  /// when the client has read.
  private func replay(_ id: ObjectIdentifier) {
    guard let (listener, stream) = open[id], replays[id] == nil, !waiting.contains(id), !listener.isStalled,
      listener.waitingBytes < Self.replayBytes
    else { return }
    if replays.count == Self.maximumReplays, let slow = replays.first(where: { !$0.value.isReading }) {
      end(slow.key, slow.value.log)
    }
    guard replays.count < Self.maximumReplays else { return waiting.append(id) }
    do throws(ClientError) {
      let log = try LogReplay(bootstrapServers: bootstrapServers, reader, partitions, from: listener.position)
      replays[id] = Replay(log: log)
      readMore(id)
    } catch {
      // The browser reconnects by itself.
      stream.close()
      forget(id)
    }
  }

  private func readMore(_ id: ObjectIdentifier) {
    guard let replay = replays[id], !replay.isReading, let listener = open[id]?.listener, !listener.isStalled,
      listener.waitingBytes < Self.replayBytes
    else { return }
    replays[id]?.isReading = true
    let loop = loop
    replay.log.read { entries in
      loop.submit { [weak self] in self?.took(entries, for: id) }
    }
  }

  private func took(_ entries: [StreamEntry]?, for id: ObjectIdentifier) {
    replays[id]?.isReading = false
    guard let replay = replays[id] else { return }
    guard let (listener, stream) = open[id] else { return end(id, replay.log) }
    guard let entries else {
      // The browser reconnects by itself.
      stream.close()
      return forget(id)
    }
    listener.time = max(listener.time, ring.time, EventLoop.wallClockMilliseconds)
    for entry in entries { _ = listener.take(entry) }
    if listener.enter(ring) {
      end(id, replay.log)
    } else if !waiting.isEmpty,
      listener.waitingBytes >= Self.replayBytes || MonotonicClock.nanoseconds >= replay.turnEnd
    {
      end(id, replay.log)
      self.replay(id)
    } else {
      readMore(id)
    }
    if listener.hasNews(&ring) { stream.wake() }
  }

  private func end(_ id: ObjectIdentifier, _ log: LogReplay) {
    replays[id] = nil
    log.close()
    while !waiting.isEmpty, replays.count < Self.maximumReplays { replay(waiting.removeFirst()) }
  }
}
