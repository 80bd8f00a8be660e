import BrokerMetrics
import EventLoop
import HTTPServer
import KafkaClient
import Machine
import Primitives
import Sinks
import Social
import Visibility

/// Accepts events by HTTP, writes them to the log, and answers when all in-sync replicas have them. It runs on the
/// loop's thread.
final class Intake {
  /// Limits for events that are being written, and for a single request.
  struct Limits {
    var events = 20_000
    var bytes = 32 << 20
    /// At most `Submission.firstCopyPlace`.
    var eventsOfARequest = 1000
    var bytesOfARequest = 1 << 20
  }

  private struct Request {
    var submission: Submission
    var responder: HTTPResponder
    var began: Instant
    /// Its events and bytes count as open until it is answered.
    var accepted: Accepted
    /// Counts the requests in the order in which they are sent.
    var serial: Int
    /// Whether one of its events was given to a second producer.
    var isRepeated = false
  }

  /// The accepted events of a request.
  private struct Accepted {
    var body: [UInt8]
    var events: [(place: Int, range: Range<Int>, event: EventCheck.Accepted)]
    var timestamp: Int64
    /// The ids that are reserved until the answer, by the places of their events.
    var uses: [Int: IDUse]

    /// Whether a user may wait for one of them.
    var isUrgent: Bool { events.isEmpty || events.contains { $0.event.route.topic == .userActions && !Submission.isCopy($0.place) } }
  }

  private let producer: GatewayProducer
  private let counts: PartitionCounts
  private let limits: Limits
  private let facts: KnownFacts
  private let usedIDs: UsedIDs
  private let evidence: EvidenceCollector
  let handleRaces = HandleRaces()
  var textLimits = TextLimits()
  var textCheck: TextCheck?
  private var ids: AscendingIDs
  /// The events under way that decide about later ones, by the numbers of their records.
  private var deciding: [Int: (event: Event, arrival: Int64)] = [:]

  /// Open requests. A record's number consists of its request's index here and its own index in the request.
  private var requests: [Request?] = []
  private var free: [Int] = []
  private var serial = 0
  private var queue = SendQueue<(slot: Int, accepted: Accepted)>()
  private var views: ViewQueue<(slot: Int, accepted: Accepted)>
  /// The events that wait for the next producer.
  private var stranded: [(serial: Int, place: Int, slot: Int)] = []
  /// They end the queues' pauses.
  private var timer: (any Timer)?
  private var viewTimer: (any Timer)?
  private(set) var eventsUnderWay = 0
  private(set) var bytesUnderWay = 0
  /// The numbers of stored events, and of rejections by code, since the start.
  private(set) var kept = 0
  private(set) var refused: [String: Int] = [:]
  /// The times from a request's arrival to its answer, in microseconds.
  private(set) var times = WindowedHistogram()
  private var rates = RateLimit()
  /// Gets the partition and offset of each stored event, before its request is answered.
  var onStored: ((PartitionName, Int64) -> Void)?
  /// The same for the bookmarks that it writes beside saves.
  var onBookmark: ((PartitionName, Int64) -> Void)?

  private static let placeBits = 11
  /// The longest time that an urgent event waits for others.
  private static let pause = TimeSpan.milliseconds(20)
  static let source = Array("/streamsocial/gateway".utf8)

  init(
    _ loop: EventLoop, _ producer: GatewayProducer, _ counts: PartitionCounts, _ facts: KnownFacts,
    _ usedIDs: UsedIDs, evidence: EvidenceCollector, limits: Limits = Limits()
  ) {
    self.producer = producer
    self.counts = counts
    self.limits = limits
    self.facts = facts
    self.usedIDs = usedIDs
    self.evidence = evidence
    var system = SystemRandomNumberGenerator()
    ids = AscendingIDs(seed: system.next())
    views = ViewQueue(partitions: Int(counts[.contentInteractions]))
    viewTimer = loop.timer { [weak self] in
      self?.views.tick()
      self?.send()
      if self?.views.isPausing == true { self?.startViewTimer() }
    }
    timer = loop.timer { [weak self] in
      self?.queue.endPause()
      self?.send()
    }
  }

  func close() {
    timer?.close()
    viewTimer?.close()
    evidence.close()
  }

  private func startViewTimer() { viewTimer?.start(after: .milliseconds(ViewQueue<Never>.tickMilliseconds)) }

  func take(_ body: [UInt8], from caller: Caller, _ responder: HTTPResponder) {
    do throws(Refusal) {
      // Check this before parsing, because an overloaded gateway must reject requests cheaply.
      guard eventsUnderWay < limits.events else { throw overload }
      let text = try BodyText.utf8(body, limit: limits.bytesOfARequest)
      try text.withUnsafeBufferPointer { bytes throws(Refusal) in try take(bytes, of: text, from: caller, responder) }
    } catch {
      refused[error.code, default: 0] += 1
      responder.respond(error.response)
    }
  }

  private func take(
    _ bytes: UnsafeBufferPointer<UInt8>, of body: [UInt8], from caller: Caller, _ responder: HTTPResponder
  ) throws(Refusal) {
    guard bytesUnderWay + bytes.count <= limits.bytes else { throw overload }
    let list: EventList
    do throws(EventError) { list = try EventList(bytes, maximum: limits.eventsOfARequest) } catch {
      throw error == EventList.tooMany(limits.eventsOfARequest)
        ? Refusal(413, "too_large", error.description) : Refusal(error)
    }
    guard eventsUnderWay + list.ranges.count <= limits.events else { throw overload }
    let began = Instant(nanoseconds: MonotonicClock.nanoseconds)
    var throttled: [Int: Refusal] = [:]
    if let user = caller.user {
      let types = list.ranges.map { EventType(of: UnsafeBufferPointer(rebasing: bytes[$0])) }
      throttled = rates.charge(user, for: types, now: began.nanoseconds)
      if throttled.count == types.count, let first = throttled[0] { throw first }
    }

    let batch = self.batch(body, list, from: caller, throttled: throttled)
    eventsUnderWay += batch.entries.count
    bytesUnderWay += body.count
    guard !batch.gone.isEmpty else { return resolve(batch, from: caller, began: began, responder) }
    facts.reviewDeletions(of: batch.gone) { [self, list, throttled] isAnyBack in
      let batch = isAnyBack ? self.batch(body, list, from: caller, throttled: throttled) : batch
      resolve(batch, from: caller, began: began, responder)
    }
  }

  private func batch(_ body: [UInt8], _ list: EventList, from caller: Caller, throttled: [Int: Refusal]) -> Batch {
    Batch(body, list, check(caller, at: EventLoop.wallClockMilliseconds), throttled: throttled, ids: &ids)
  }

  /// Looks up the posts that the events name, if that is needed, and accepts them.
  private func resolve(_ batch: Batch, from caller: Caller, began: Instant, _ responder: HTTPResponder) {
    let next = { [self] (batch: Batch) in usedIDs.check(batch) { [self] in admit($0, began: began, responder) } }
    guard !batch.references.isEmpty else { return next(batch) }
    facts.findOriginals(for: batch) { [self] originals, areWhole in
      var batch = batch
      if !areWhole { batch.putOffReferences(besides: originals) }
      batch.resolve(originals, check(caller, at: batch.timestamp))
      next(batch)
    }
  }

  private func admit(_ batch: Batch, began: Instant, _ responder: HTTPResponder) {
    // The rules come last, because much can happen while the app checks.
    let applyRules = { [self] (batch: Batch) in
      facts.refuseDeletedAccounts(in: batch) { [self] in judge($0, began: began, responder) }
    }
    evidence.addEvidence(to: batch) { [textCheck] batch in
      if let textCheck { textCheck.check(batch, then: applyRules) } else { applyRules(batch) }
    }
  }

  private func judge(_ batch: Batch, began: Instant, _ responder: HTTPResponder) {
    facts.applyRules(to: batch) { [self] batch in
      let isHeld = handleRaces.holds(batch) { [self] in judge(batch, began: began, responder) }
      if !isHeld { accept(batch, began: began, responder) }
    }
  }

  private func check(_ caller: Caller, at now: Int64) -> EventCheck {
    EventCheck(counts: counts, now: now, caller: caller, gone: facts.gone.users, limits: textLimits)
  }

  private func accept(_ batch: Batch, began: Instant, _ responder: HTTPResponder) {
    var batch = batch
    let uses = usedIDs.reserve(for: &batch)
    let submission = Submission(isSingle: batch.isSingle, count: batch.entries.count)
    var accepted: [(place: Int, range: Range<Int>, event: EventCheck.Accepted)] = []
    accepted.reserveCapacity(batch.entries.count)
    for (place, entry) in batch.entries.enumerated() {
      switch entry.result {
      case .success(let event):
        accepted.append((place, entry.range, event))
        submission.add(event.event, to: event.route.topic, supersededFields: entry.supersededFields)
        facts.noteAccepted(event.event)
        guard let copy = event.event.lastingCopy else { continue }
        let record = EventCheck.Accepted(event: copy, route: copy.route(counts), value: copy.json)
        accepted.append((submission.addCopy(of: place), entry.range, record))
        eventsUnderWay += 1
      case .failure(let refusal):
        eventsUnderWay -= 1
        refused[refusal.code, default: 0] += 1
        submission.add(refusal)
      }
    }
    let events = Accepted(body: batch.body, events: accepted, timestamp: batch.timestamp, uses: uses)
    serial += 1
    let slot = open(
      Request(submission: submission, responder: responder, began: began, accepted: events, serial: serial))
    guard !accepted.isEmpty else { return answer(slot) }
    handleRaces.begin(batch, slot: slot)
    if events.isUrgent {
      queue.append((slot, events), events: accepted.count)
    } else {
      views.append((slot, events), events: accepted.count)
    }
    send()
  }

  private var overload: Refusal {
    .busy("\(eventsUnderWay) events are already waiting for the brokers; send this again after a second")
  }

  /// Gives the next group of events to the producer, unless they must wait.
  private func send() {
    let (urgent, patient) = (queue.next(), views.next())
    guard !urgent.isEmpty || !patient.isEmpty else { return }
    if !urgent.isEmpty { timer?.start(after: Self.pause) }
    if !patient.isEmpty { startViewTimer() }
    let group = urgent + patient
    var order: [(partition: Int, request: Int, event: Int)] = []
    for (number, request) in group.enumerated() {
      for (index, (_, _, event)) in request.accepted.events.enumerated() {
        order.append((event.route.topic.rawValue << 32 | Int(event.route.partition), number, index))
      }
    }
    // One partition after another, so that each gets one request. See `SendQueue`.
    for (_, request, event) in order.sorted(by: <) {
      send(event, of: group[request].accepted, slot: group[request].slot)
    }
    for request in group { answer(request.slot) }
  }

  /// Gives a new producer the events that failed with the old one, in their order. Some may then be in the log twice,
  /// with the same id, as after a client's retry.
  func sendStranded() {
    let events = stranded.sorted(by: <)
    stranded = []
    for (_, place, slot) in events {
      guard let accepted = requests[slot]?.accepted,
        let index = accepted.events.firstIndex(where: { $0.place == place })
      else { continue }
      requests[slot]?.isRepeated = true
      send(index, of: accepted, slot: slot)
      answer(slot)
    }
  }

  private func send(_ index: Int, of accepted: Accepted, slot: Int) {
    let (place, range, event) = accepted.events[index]
    let number = slot << Self.placeBits | place
    let refusal = accepted.body.withUnsafeBytes {
      write(event, UnsafeRawBufferPointer(rebasing: $0[range]), timestamp: accepted.timestamp, number: number)
    }
    if let refusal {
      fail(place, slot: slot, refusal)
    } else if WriteFacts.learns(from: event.event) || event.event.writesRegisters {
      deciding[number] = (event.event, accepted.timestamp)
    }
  }

  private func fail(_ place: Int, slot: Int, _ refusal: Refusal) {
    guard let request = requests[slot] else { return }
    guard !producer.awaitsReplacement else { return stranded.append((request.serial, place, slot)) }
    if !Submission.isCopy(place) { refused[refusal.code, default: 0] += 1 }
    request.submission.ended(place, .refused(refusal))
  }

  /// Queues a record. Nil if its outcome will be reported later.
  private func write(
    _ event: EventCheck.Accepted, _ value: UnsafeRawBufferPointer, timestamp: Int64, number: Int
  ) -> Refusal? {
    let headers = event.event.headers(source: Self.source)
    func send(_ value: UnsafeRawBufferPointer) -> Refusal? {
      do throws(ClientError) {
        let isQueued = try producer.send(
          value, key: event.route.key, topic: event.route.topic.rawValue, partition: event.route.partition,
          headers: headers, timestamp: timestamp, number: number)
        return isQueued ? nil : overload
      } catch {
        return Refusal(503, "refused", "\(error); it was not stored")
      }
    }
    if let made = event.value { return made.withUnsafeBytes(send) }
    return send(value)
  }

  // MARK: - Answers

  /// Handles the results of records.
  func take(_ reports: [DeliveryReport]) { conclude(reports.filter { !hold($0) }) }

  /// Answers the events that have waited for the records before them.
  func releaseHeld() { conclude(usedIDs.release()) }

  private func hold(_ report: DeliveryReport) -> Bool {
    let slot = report.number >> Self.placeBits
    let place = report.number & (1 << Self.placeBits - 1)
    guard report.error == 0, requests.indices.contains(slot), let request = requests[slot] else { return false }
    return request.submission.topic(at: place) == .userActions && usedIDs.hold(report, of: request.accepted.uses[place])
  }

  /// `hasUsedID`: whether the results have shown that other events had the ids first.
  func conclude(_ reports: [DeliveryReport], hasUsedID: Bool = false) {
    for report in reports {
      let slot = report.number >> Self.placeBits
      guard requests.indices.contains(slot), let submission = requests[slot]?.submission else { continue }
      let place = report.number & (1 << Self.placeBits - 1)
      let decisive = deciding.isEmpty ? nil : deciding.removeValue(forKey: report.number)
      if report.error == 0, let use = requests[slot]?.accepted.uses[place],
        hasUsedID || !usedIDs.recent.note(use, at: report.offset)
      {
        // Another gateway was quicker with this id.
        refused[Refusal.idUsed.code, default: 0] += 1
        submission.ended(place, .refused(.idUsed))
      } else if report.error == 0 {
        if let (event, arrival) = decisive { facts.note(event, arrival: arrival, partition: report.partition, offset: report.offset) }
        if let link = requests[slot]?.accepted.uses[place]?.link { facts.threads.add(link) }
        if Submission.isCopy(place) { onBookmark?(PartitionName(.userActions, report.partition), report.offset) } else { kept += 1 }
        evidence.noteStored(in: submission.topic(at: place), partition: report.partition, offset: report.offset)
        onStored?(PartitionName(submission.topic(at: place), report.partition), report.offset)
        submission.ended(place, .kept(partition: report.partition, offset: report.offset))
      } else {
        fail(place, slot: slot, Self.refusal(report, isRepeated: requests[slot]?.isRepeated == true))
      }
      answer(slot)
    }
  }

  private static func refusal(_ report: DeliveryReport, isRepeated: Bool) -> Refusal {
    if report.error == ErrorCode.policyViolation.rawValue { return .standby }
    let reason = ClientError.name(of: report.error)
    guard report.mayBeWritten || isRepeated || ClientError.isTimeout(report.error) else {
      return Refusal(503, "refused", "the brokers rejected it (\(reason)); it was not stored")
    }
    var refusal = Refusal(
      503, "unknown_outcome",
      "the brokers did not acknowledge it in time (\(reason)); send it again with the same id, which is harmless")
    refusal.retryAfterSeconds = 1
    return refusal
  }

  private func open(_ request: Request) -> Int {
    guard let slot = free.popLast() else {
      requests.append(request)
      return requests.count - 1
    }
    requests[slot] = request
    return slot
  }

  /// Answers a request when all its events have a result.
  private func answer(_ slot: Int) {
    guard let request = requests[slot], request.submission.missing == 0 else { return }
    requests[slot] = nil
    free.append(slot)
    for use in request.accepted.uses.values { usedIDs.recent.release(use) }
    eventsUnderWay -= request.accepted.events.count
    bytesUnderWay -= request.accepted.body.count
    let now = Instant(nanoseconds: MonotonicClock.nanoseconds)
    times.record(UInt64(max(0, (now - request.began).nanoseconds / 1000)), at: now)
    request.responder.respond(request.submission.response)
    if request.accepted.isUrgent {
      queue.ended(events: request.accepted.events.count)
    } else {
      views.ended(events: request.accepted.events.count)
    }
    handleRaces.end(slot: slot)
    send()
  }
}
