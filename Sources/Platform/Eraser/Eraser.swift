import ClusterConnection
import ClusterQueries
import Consumers
import Erasure
import Importer
import KafkaClient
import Libc
import Results
import Sinks
import Social

/// Carries out erasures on a platform, once or continuously.
package struct Eraser: Sendable {
  private let options: EraserOptions
  private let isStopped: @Sendable () -> Bool

  package init(_ options: EraserOptions, isStopped: @escaping @Sendable () -> Bool) {
    self.options = options
    self.isStopped = isStopped
  }

  /// Does what is due, or everything with `isImmediate`. Blocks.
  package func run(progress: @escaping (String) -> Void) throws -> Report { try run(.single, progress: progress) }

  /// Lets deletions count as erased although these copies may have them. Blocks.
  package func dismiss(_ names: [String]) throws {
    try WrongTopicPrefix.check(in: options.directory)
    var note = CleaningNote(try options.results.lastCleaning())
    if let unknown = names.first(where: { !(note.copies + note.dismissed).contains($0) }) {
      let known = note.copies.isEmpty ? "none" : note.copies.joined(separator: ", ")
      throw ErasureRefusal(description: "\(unknown) is not a remaining copy of \(options.results), which has: \(known)")
    }
    note.dismiss(names)
    try options.results.noteCleaning(note.value)
  }

  /// Ends the wait for a bucket that the cluster has forgotten, if the views have noted it. Blocks.
  package func dismiss(formerBucket url: String) throws {
    let name: String = RemainingCopy.name(.formerBucket, facts: [url])
    if CleaningNote(try options.results.lastCleaning()).copies.contains(name) { try dismiss([name]) }
  }

  private enum Round {
    /// It makes all checks, even if no step is due.
    case single
    /// Between steps it reads only the journal, a record of each partition, and the views' note. It has the time of
    /// the last erasure that this process has seen completed.
    case continuous(completedUntil: Int64?)
  }

  private func run(_ round: Round, progress: @escaping (String) -> Void) throws -> Report {
    let host = LocalEraserHost(options, progress: progress, isStopped: isStopped)
    do { return try run(round, on: host) } catch let error as QueryError { throw BrokerError(error) }
  }

  private func run(_ round: Round, on host: LocalEraserHost) throws -> Report {
    // Even with a database, the folder has `import.db`.
    try WrongTopicPrefix.check(in: options.directory)
    let servers = options.servers
    let counts = try WorkerThread.wait { try await PlatformTopics.counts(on: servers, creating: false) }
    let cluster = try host.connect()
    let site = try ClusterSite(cluster, on: host, counts: counts, options.forSite)
    let checks = ErasureChecks(options: options, cluster: cluster, site: site, counts: counts)
    var pass = ErasurePass(site, counts: counts, periods: options.periods)
    var report = Report(
      outcome: .waiting(until: site.now), views: options.results.description, isStandby: site.isStandby)
    var journal = try Journal(in: site)
    let wereClean: Bool = try areResultsClean(for: journal)
    if case .continuous(let completedUntil) = round, wereClean {
      let due: Int64 = site.isStandby ? .max : try pass.nextStep()
      if due > site.now {
        report.outcome = .waiting(until: due)
        report.completedUntil = completedUntil
        // Another machine may have had the turn.
        if journal.erasedUntil != completedUntil { try finish(journal, hasCleaned: false, checks, &report) }
        return report
      }
    }
    try checks.beforeAnyStep()
    if !site.isStandby {
      report.outcome = try advance(&pass, site)
      report.blankedRecords = pass.blanked
    }
    journal = try Journal(in: site)
    if site.isStandby { try checks.requireCopies(for: journal) }
    var hasCleaned = false
    if let until = journal.erasedUntil, try options.isImmediate || !areResultsClean(for: journal) {
      // A continuous pass cleans only what it has cut. The results of a promoted standby may have missed earlier ones.
      let hasCleanedAll = report.outcome == .erased(until: until) && (wereClean || options.isImmediate)
      if !hasCleanedAll { try pass.cleanResults() }
      // An erasure may take hours.
      try site.checkDeadLetters()
      hasCleaned = true
    }
    if site.isStandby, let until = journal.erasedUntil { report.outcome = .erased(until: until) }
    report.reportsWithEvidence = try SocialReader(options.results).evidenceCount()
    try finish(journal, hasCleaned: hasCleaned, checks, &report)
    return report
  }

  /// Cleans this machine's `import.db`, and notes the last erasure in the views, together with the copies that remain.
  /// Its deletions are pending until then.
  private func finish(_ journal: Journal, hasCleaned: Bool, _ checks: ErasureChecks, _ report: inout Report) throws {
    try ImportErasure.run(
      ledger: options.directory + "/import.db", gone: SocialReader(options.results).eachDeletedAccount)
    guard journal.erasedUntil != nil else { return }
    let known = try KnownCopies(after: journal, options, counts: checks.counts, in: checks.cluster, checks.site)
    let stored = CleaningNote(try options.results.lastCleaning())
    var note: CleaningNote = stored
    let found: [String] = known.all.map(\.name) + (note.copies + note.dismissed).filter(known.isOnOtherMachine)
    note.record(hasCleaned ? journal : stored.journal, copies: found, at: checks.site.now)
    // Views that were restored meanwhile have no note, and must be cleaned first.
    if hasCleaned || note != stored && stored.journal.erasedUntil != nil {
      try options.results.noteCleaning(note.value)
    }
    report.known = known
    report.remaining = note.copies
    report.completedUntil = note.copies.isEmpty ? journal.erasedUntil : nil
  }

  private func areResultsClean(for journal: Journal) throws -> Bool {
    guard journal.erasedUntil != nil else { return true }
    return Journal(try options.results.lastCleaning()).erasedBelow == journal.erasedBelow
  }

  private func advance(_ pass: inout ErasurePass, _ site: ClusterSite) throws -> ErasurePass.Outcome {
    let deadline = site.now + options.periods.forDisks
    while true {
      do { return try pass.advance(anew: options.isImmediate) } catch ErasureError.contested
        where options.isImmediate && site.now < deadline
      {
        site.report("waiting for another erasure")
        try site.pause(milliseconds: .random(in: 1000...5000))
      }
    }
  }

  /// Erases until it is stopped. Blocks. After each attempt, `reportError` gets the reason for its failure, or nil.
  package func runContinuously(say: @escaping (String) -> Void, reportError: (String?) -> Void) {
    // Erasers on several machines look at different moments.
    let longest = min(600_000, max(1000, options.periods.beforeDeletion / 2))
    var last = ""
    var failures = 0
    var completedUntil: Int64?
    func tell(_ text: String) {
      if text != last { say(text) }
      last = text
    }
    while !isStopped() {
      var wait = Int64.random(in: longest / 2...longest)
      do {
        let report = try run(.continuous(completedUntil: completedUntil), progress: { _ in })
        completedUntil = report.completedUntil
        switch report.outcome {
        case .erased(let until):
          let time: String = EraserOptions.text(time: until)
          tell("everything that was deleted before \(time) is erased\(report.exception). \(report.scope)")
        case .waiting where !report.remaining.isEmpty:
          tell("earlier deletions are erased\(report.exception). \(report.pendingAdvice)")
        case .waiting(let until):
          if !report.isStandby { tell("the next step is due at \(EraserOptions.text(time: until))") }
        }
        reportError(nil)
        failures = 0
      } catch is CancellationError {
        return
      } catch {
        let reason = "\(error)\(options.advice(for: error))"
        tell("erasure waits: \(reason)")
        // The platform may only be starting. If a topic stays missing, the gateway reports it.
        if case ConsumerError.topicMissing = error { reportError(nil) } else { reportError(reason) }
        wait = min(wait, 1000 << min(failures, 10))
        failures += 1
      }
      let end = ContinuousClock.now + .milliseconds(wait)
      while .now < end, !isStopped() { usleep(200_000) }
    }
  }
}
