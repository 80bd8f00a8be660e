import Database
import Social

/// Turns files with an app's past into events, which the caller writes.
///
/// It first reads all files and makes a plan. While the plan has questions, it gives no events and remembers nothing.
package final class HistoryImport {
  /// A line that must be corrected.
  package struct Rejection: Equatable, Sendable {
    package var file: String
    package var line: Int
    package var reason: String
  }

  package struct Item: Sendable {
    package let event: Event
    /// The event's value for the log.
    package let value: [UInt8]
    /// Whether a lock or a suspension hides it from strangers.
    package let isHidden: Bool

    init(_ event: Event, value: [UInt8]? = nil, isHidden: Bool = false) {
      self.event = event
      self.value = value ?? event.json
      self.isHidden = isHidden
    }

    package var timeInUTC: String { TimeReader.inUTC(event.id.milliseconds) }
  }

  package struct Output: Sendable {
    package var events: [Item] = []
    package var rejections: [Rejection] = []
    /// The number of lines that are left out, because the app hides them.
    package var hidden = 0
    /// The number of events that are left out, because their account or post was deleted on the platform.
    package var outdated = 0
    /// Whether the events end likes and follows that the export has withdrawn.
    var isWithdrawal = false

    mutating func add(_ new: [Event]) { events += new.map { Item($0) } }

    mutating func reject(line: Int, of file: ImportFile, _ mistake: Mistake) {
      if mistake.isHidden {
        hidden += 1
      } else {
        rejections.append(Rejection(file: file.name, line: line, reason: mistake.reason))
      }
    }
  }

  /// Does a part of some work. Returns false when none is left.
  private typealias Step = (inout Output) throws -> Bool

  package private(set) var plan = ImportPlan()
  private let file: LedgerFile
  private var steps: [Step] = []

  /// Reads all sources. `ledger` is the file that remembers the app's ids.
  package init(_ sources: [ImportSource], ledger path: String, _ options: ImportOptions) throws {
    let times = try TimeReader(options.times)
    let asOf = try options.asOf.map { try Self.time(ofExport: $0, times, now: options.now) }
    let files = sources.map { ImportFile($0, options, times) }
    file = try Self.explainingErrors { try LedgerFile(path: path, isCopy: options.isDryRun) }
    try transaction {
      let ledger = try Ledger(file, options)
      if ledger.isLost {
        plan.notes.append(
          "The platform has earlier imports, which \(path) does not know. If you have their import.db, put it there. "
            + "Otherwise import all files of the export, because a row finds its post only among them")
      }
      try makePlan(files, ledger, asOf: asOf, options)
      try options.platform.requireComplete()
      return !steps.isEmpty
    }
    guard plan.isAlreadyStored, plan.questions.isEmpty, let asOf else { return }
    // The files were still current then, so any other export from before is older.
    try transaction {
      try file.run("UPDATE last_import SET as_of = max(as_of, ?)", number: asOf)
      return true
    }
  }

  /// Whether the ledger knows an earlier import. One that a question has stopped leaves an empty ledger.
  package static func hasImported(ledger path: String) throws -> Bool {
    try explainingErrors { try LedgerFile(path: path, isCopy: false).has("SELECT 1 FROM last_import") }
  }

  /// The next events. Nil after the last.
  package func next() throws -> Output? {
    guard let step = steps.first else { return nil }
    var output = Output()
    try transaction {
      if try !step(&output) { steps.removeFirst() }
      return true
    }
    return output
  }

  /// Call it when the log has all events.
  package func noteStored() throws {
    try transaction {
      try file.run("UPDATE last_import SET is_stored = 1")
      return true
    }
  }

  // MARK: - The plan

  private static func time(ofExport text: String, _ times: TimeReader, now: Int64) throws -> Int64 {
    if text.lowercased() == "now" { return now }
    guard case .time(let time, _) = times.read(text) else {
      throw ImportFailure("--as-of \(text.quoted) is no time. Write it like 2026-03-05T15:04:05Z, or write now")
    }
    guard time <= now + 5 * 60_000 else {
      throw ImportFailure("--as-of \(text.quoted) is in the future. Add its offset from UTC, as in +01:00")
    }
    return min(time, now)
  }

  /// Each stage relies on the answers to those before it.
  private func makePlan(_ files: [ImportFile], _ ledger: Ledger, asOf: Int64?, _ options: ImportOptions) throws {
    plan.questions = try files.flatMap { try FileSurvey($0, ledger).run() }
    plan.files = files.map(\.summary)
    let questioned = Set(plan.questions.map(\.file))
    let empty = files.filter { $0.mapper.columns.all.isEmpty && !questioned.contains($0.name) }
    plan.notes += empty.map { "\($0.name): it is empty" }
    guard plan.questions.isEmpty else { return }

    let check = ExportCheck(files: files, ledger: ledger, options: options)
    let order = ExportOrder(
      stated: asOf, digest: check.digest, last: ledger.last, isRepeated: ledger.isRepeated, now: options.now)
    plan.isAlreadyStored = order == .alreadyStored
    plan.questions = try check.questions() + [order.question].compactMap(\.self)
    guard plan.questions.isEmpty, case .current(let time) = order else { return }

    plan.keptHidden = try ledger.restrictions.settle()
    let withdrawal = try Withdrawal(files, ledger, options)
    plan.questions = try RowCheck(files: files, ledger: ledger, withdrawal: withdrawal, options: options).questions()
    guard plan.questions.isEmpty else { return }

    plan.notes += withdrawal.notes
    try ledger.begin(asOf: time, digest: check.digest)
    try prepareSteps(files, ledger, withdrawal, options)
  }

  // MARK: - The steps

  private func prepareSteps(_ given: [ImportFile], _ ledger: Ledger, _ withdrawal: Withdrawal, _ options: ImportOptions)
    throws
  {
    // Mentions in posts need the handles, and an interrupted import must not leave posts without the blocks.
    func rank(_ file: ImportFile) -> Int { file.settings.type == .profile ? 0 : file.has(EventType.block) ? 1 : 2 }
    let files = given.sorted { rank($0) < rank($1) }
    let audience = Audience(ledger: ledger, isAllPublic: options.mapping.isAllPublic)
    let edits = try LaterEdits(ledger, options.platform)
    let conversion = try Conversion(files, audience, withdrawal.undone, edits)
    // A user's events stay in their order, so all that hides comes first.
    var parts = [
      Self.step(for: ledger.accounts.pages(withAnyOf: .locked), ledger.restrictions.lock),
      Self.step(for: ledger.accounts.pages(withAnyOf: Standing.hidden.union(.isPardoned))) {
        try ledger.restrictions.removal(of: $0, isRepeated: ledger.isRepeated)
      },
      Self.step(for: withdrawal.nextDeletions) { $0 },
    ]
    parts += files.indices.map { Self.step(converting: files[$0], number: $0, conversion) }
    parts.append { try conversion.convertWaiting(into: &$0) }
    parts.append { output in
      output.isWithdrawal = true
      output.add(try withdrawal.undone.next())
      return !output.events.isEmpty
    }
    steps = parts.map { part in
      { output in
        let hasMore = try part(&output)
        let isWithdrawal = output.isWithdrawal
        output.add(try edits.take())
        output.add(try output.events.compactMap { try audience.consent(to: $0.event, isWithdrawal: isWithdrawal) })
        let count = output.events.count
        try output.events.removeAll { try ledger.isOutdated($0.event) }
        output.outdated = count - output.events.count
        return hasMore
      }
    }
  }

  private static func step<Element>(
    for nextPage: @escaping () throws -> [Element], _ event: @escaping (Element) throws -> Event?
  ) -> Step {
    { output in
      let page = try nextPage()
      output.add(try page.compactMap(event))
      return !page.isEmpty
    }
  }

  private static func step(converting file: ImportFile, number: Int, _ conversion: Conversion) -> Step {
    let reader = file.reader()
    return { output in
      guard let records = try reader.next() else {
        if reader.digest == file.digest { return false }
        throw ImportFailure("\(file.name) has changed during the import. Import it again")
      }
      for record in records {
        do {
          guard let row = try file.mapper.row(record) else { throw Mistake.hidden }
          try conversion.convert(row, file: number, into: &output)
        } catch let mistake as Mistake {
          output.reject(line: record.line, of: file, mistake)
        }
      }
      return true
    }
  }

  private func transaction(_ body: () throws -> Bool) throws {
    try Self.explainingErrors { try file.transaction(body) }
  }

  private static func explainingErrors<Value>(_ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let error as DatabaseError {
      throw ImportFailure("the ids of the imported posts cannot be stored: \(error)")
    }
  }
}
