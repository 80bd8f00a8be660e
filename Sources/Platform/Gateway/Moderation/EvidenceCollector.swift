import EventLoop
import Machine
import Primitives
import Sinks
import Social

/// Adds `Evidence` to the reports of a request. It runs on the loop's thread.
///
/// A user can report a post from a stream before the results have it. So a report waits a moment for results that are
/// behind. After that it takes what they have, and is put off if they lack its post.
final class EvidenceCollector {
  /// One request on its way through the look-ups.
  private struct Search {
    var targets: Set<Bond.Target>
    /// Milliseconds of the monotonic clock.
    var began: Int64
    /// `storedEnds` at that time.
    var ends: [Int64]
    var copies: [Bond.Target: [UInt8]] = [:]
  }

  private static let timeoutMilliseconds: Int64 = 2000

  private let loop: EventLoop
  private let isComplete: AskedFacts.Completeness
  private let lookUp: SharedLookUp<Bond.Target, SocialReader.FoundEvidence>
  /// For each partition of `user-actions`, the offset after this gateway's last event.
  private var storedEnds: [Int64]
  private var attempts: [() -> Void] = []

  private lazy var timer = loop.timer { [unowned self] in
    let due = attempts
    attempts = []
    for attempt in due { attempt() }
  }

  init(
    _ loop: EventLoop, _ reader: SocialReader, _ counts: PartitionCounts, isComplete: @escaping AskedFacts.Completeness
  ) {
    self.loop = loop
    self.isComplete = isComplete
    storedEnds = Array(repeating: 0, count: Int(counts[.userActions]))
    lookUp = SharedLookUp(loop, timeout: .milliseconds(5000)) { targets in
      return { try? reader.evidence(about: Set(targets)) }
    }
  }

  func close() {
    timer.close()
    lookUp.close()
  }

  /// Notes an event that this gateway has written.
  func noteStored(in topic: SocialTopic, partition: Int32, offset: Int64) {
    if topic == .userActions, storedEnds.indices.contains(Int(partition)) { storedEnds[Int(partition)] = offset + 1 }
  }

  func addEvidence(to batch: Batch, then done: @escaping (Batch) -> Void) {
    let targets = batch.reported
    guard !targets.isEmpty else { return done(batch) }
    run(Search(targets: targets, began: AskedFacts.now, ends: storedEnds)) { copies in
      var batch = batch
      batch.add(evidence: copies)
      done(batch)
    }
  }

  private func run(_ search: Search, then done: @escaping ([Bond.Target: [UInt8]]) -> Void) {
    lookUp.ask(search.targets) { [self] found in
      guard let found else { return done(search.copies) }
      var search = search
      // A deletion while the report waits takes nothing away.
      search.copies.merge(found.copies) { earlier, present in present == Evidence.nothing ? earlier : present }
      let current = search.targets.filter { isCurrent(found.progress[$0.user], around: $0.user, for: search) }
      let hasAll = search.targets.allSatisfy { current.contains($0) && search.copies[$0] != nil }
      guard hasAll || AskedFacts.now - search.began >= Self.timeoutMilliseconds else {
        if attempts.isEmpty { timer.start(after: .milliseconds(40)) }
        return attempts.append { [self, search] in run(search, then: done) }
      }
      for unknown in current where search.copies[unknown] == nil { search.copies[unknown] = Evidence.nothing }
      done(search.copies)
    }
  }

  /// Whether the results have all that a user had written when the search began.
  private func isCurrent(_ progress: SocialReader.Progress?, around user: UserID, for search: Search) -> Bool {
    let number = user.partition(of: Int32(search.ends.count))
    return progress?.next ?? 0 >= search.ends[Int(number)]
      && isComplete(PartitionName(.userActions, number), progress, search.began)
  }
}

extension Batch {
  /// The most evidence that one request adds to the log.
  private static let maximumEvidenceBytes = 4 << 20

  /// The posts and users that its reports name.
  fileprivate var reported: Set<Bond.Target> {
    var targets: Set<Bond.Target> = []
    for entry in entries {
      if case .success(let accepted) = entry.result, let target = accepted.event.reported { targets.insert(target) }
    }
    return targets
  }

  /// Gives each report its copy, or refuses it.
  fileprivate mutating func add(evidence copies: [Bond.Target: [UInt8]]) {
    var bytes = 0
    for (number, entry) in entries.enumerated() {
      guard case .success(var accepted) = entry.result, let target = accepted.event.reported else { continue }
      guard let copy = copies[target] else {
        refuse(number, with: .notReady("what it reports cannot be looked up now; send this again later"))
        continue
      }
      bytes += copy.count
      guard bytes <= Self.maximumEvidenceBytes else {
        refuse(number, with: .busy("this request reports too many large posts; send this in another one"))
        continue
      }
      let record = Evidence.adding(copy, to: value(of: number))
      guard Blank.isObject(record) else {
        refuse(number, with: .invalid(EventField.evidence.rawValue, "only the gateway writes this field; leave it out"))
        continue
      }
      accepted.value = record
      replace(number, with: accepted)
    }
  }
}

extension Event {
  /// What a report names. Nil for an imported one, because the present content is not what was reported then.
  fileprivate var reported: Bond.Target? {
    if case .report(let target, _) = action, !isImported { target } else { nil }
  }
}
