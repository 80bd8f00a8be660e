import Database
import Social

/// Turns files with an app's past into events, which the caller writes.
///
/// It first reads all files and makes a plan. While the plan has questions, it gives no events and remembers nothing.
public final class HistoryImport {
  /// A line that was not imported.
  public struct Rejection: Equatable, Sendable {
    public var file: String
    public var line: Int
    public var reason: String
    /// Whether the app had hidden it, so that there is nothing to correct.
    public var isHidden: Bool
  }

  public struct Output: Sendable {
    /// Each event with its value for the log.
    public var events: [(event: Event, value: [UInt8])] = []
    public var rejections: [Rejection] = []
    public var notes: [String] = []
    /// The number of events that are left out, because their account or post was deleted on the platform.
    package var outdated = 0
    /// Whether the events end likes and follows that the export has withdrawn.
    var isWithdrawal = false

    mutating func add(_ new: [Event]) { events += new.map { ($0, $0.json) } }

    mutating func reject(_ file: ImportFile, line: Int, _ mistake: Mistake) {
      var rejection = Rejection(file: file.source.name, line: line, reason: mistake.reason, isHidden: mistake.isHidden)
      if file.sparedLines.contains(line) {
        rejection.isHidden = false
        rejection.reason += ". It is not deleted, because a newer export may have published it. "
        rejection.reason += ExportAge.advice
      }
      rejections.append(rejection)
    }
  }

  /// A reason why the import cannot go on.
  public struct Failure: Error, CustomStringConvertible {
    public var description: String
  }

  /// Does a part of some work. Returns false when none is left.
  private typealias Step = (inout Output) throws -> Bool

  public private(set) var plan = ImportPlan()
  private let ledger: Ledger
  private var edits: LaterEdits?
  private var steps: [Step] = []

  /// Reads all sources. `ledger` is the file that remembers the app's ids.
  public init(_ sources: [ImportSource], ledger path: String, _ options: ImportOptions) throws {
    guard let times = TimeReader(zone: options.zone, order: options.dateOrder) else {
      throw Failure(
        description: "there is no time zone \(Mistake.quoted(options.zone)). Use a name such as Europe/Berlin")
    }
    ledger = try Self.explainingErrors {
      try Ledger(LedgerFile(path: path, isCopy: options.isDryRun), options)
    }
    try Self.explainingErrors {
      try ledger.file.transaction {
        try ledger.hiddenUsers.catchUp()
        if try !ledger.knows(Ledger.tellsLog) { try takeOverLedger(at: path, options) }
        let files = try survey(sources, options, times)
        if plan.questions.isEmpty { try prepareSteps(files, options) }
        if !plan.questions.isEmpty { steps = [] }
        try options.platform.requireComplete()
        return plan.questions.isEmpty
      }
    }
  }

  /// Whether the ledger knows an earlier import. One that a question has stopped leaves an empty ledger.
  package static func hasImported(ledger path: String) throws -> Bool {
    try explainingErrors { try LedgerFile(path: path, isCopy: false).has("SELECT 1 FROM fact WHERE text = 'imported'") }
  }

  /// Prepares a new ledger, or one of an earlier release.
  private func takeOverLedger(at path: String, _ options: ImportOptions) throws {
    try ledger.note(Ledger.tellsLog)
    try ledger.privateUsers.adoptLeftOut(options.names)
    guard try ledger.inherit(from: options.platform) else { return }
    plan.notes.append(
      "The platform has rows of earlier imports, which \(path) does not know. So this import may not take back "
        + "all that is hidden now, and leaves out users without such rows unless a file has their rows. If you have "
        + "the import.db of the earlier imports, put it there, and run the command again")
  }

  /// The next events. Nil after the last.
  public func next() throws -> Output? {
    guard let step = steps.first else { return nil }
    var output = Output()
    try Self.explainingErrors {
      try ledger.file.transaction {
        if try !step(&output) { steps.removeFirst() }
        output.add(try edits?.take() ?? [])
        let isWithdrawal = output.isWithdrawal
        output.add(
          try output.events.compactMap { try ledger.privateUsers.consent(to: $0.event, isWithdrawal: isWithdrawal) })
        let count = output.events.count
        try output.events.removeAll { try ledger.deletions.outdate($0.event) }
        output.outdated = count - output.events.count
        return true
      }
    }
    return output
  }

  private func survey(_ sources: [ImportSource], _ options: ImportOptions, _ times: TimeReader) throws -> [ImportFile] {
    let names = sources.map { FileName($0.name) }
    let hadHiddenUsers = !ledger.privateUsers.isEmpty || !ledger.hiddenUsers.isEmpty
    var files: [ImportFile] = []
    for source in sources {
      do {
        guard let file = try ImportFile(source, options.meanings.applied(to: options, for: source.name), times) else {
          plan.emptyFiles.append(source.name)
          continue
        }
        try file.survey(into: &plan, ledger, among: names)
        files.append(file)
      } catch let mistake as Mistake {
        plan.questions.append(.init(file: source.name, text: mistake.reason))
        plan.meanings.add(header: mistake.header, of: source.name, options)
      }
    }
    plan.questions += files.compactMap { $0.questionAboutUserID(among: files) }
    for (file, summary) in zip(files, plan.files) { plan.meanings.add(file.columns, summary, plan.questions) }
    if plan.questions.isEmpty { plan.questions = try RowCheck(files: files, ledger: ledger).questions() }
    if plan.questions.isEmpty {
      let check = CompletenessCheck(files: files, emptyFiles: plan.emptyFiles, ledger: ledger, options: options)
      let history = HistoryCheck(files: files, ledger: ledger, options: options)
      plan.questions = try check.questions() + history.run()
    }
    if plan.questions.isEmpty {
      try LostColumnCheck(files: files, ledger: ledger, options: options, hadHiddenUsers: hadHiddenUsers).run(
        into: &plan)
    }
    plan.keptHidden = try ledger.keptHiddenCount()
    // Mentions in posts need the handles, and an interrupted import must not leave posts without the blocks.
    let others = files.filter { $0.columns.usualType != .profile }
    return files.filter { $0.columns.usualType == .profile } + others.filter { $0.types.contains(.block) }
      + others.filter { !$0.types.contains(.block) }
  }

  private func prepareSteps(_ files: [ImportFile], _ options: ImportOptions) throws {
    let age = try ExportAge(files, ledger, options)
    if !options.allowsPublishing, !ledger.privateUsers.isEmpty, files.contains(where: { $0.types.contains(.follow) }) {
      try ledger.privateUsers.findOutdated(
        exported: files.map(\.exported).max() ?? options.now, newerUsersFiles: age.timesOfNewerUsers(than: files))
    }
    if ledger.privateUsers.hasOutdated {
      plan.notes.append(
        "Some private accounts were locked by their owners, or by newer files, so their new followers become requests. "
          + "To accept them, add --allow-publish")
    }
    let undone = try UndoneBonds(ledger.file)
    if options.removesMissingFollowers { try ledger.missingFollowers.remove(through: undone) }
    let edits = try LaterEdits(ledger, age, options.platform)
    self.edits = edits
    // A user's events stay in their order. So all that hides comes first, and a lock ends last.
    addStep(writing: ledger.privateUsers.nextLocks)
    if try ledger.knows("imported") {
      let withdrawal = try Withdrawal(files, ledger, age, options)
      if !options.allowsDeletions, let question = try withdrawal.questionAboutDeletions(in: files) {
        plan.questions.append(question)
      }
      for file in files where file.hasMarks {
        addStep(reading: file, namesMistakes: false) { row, line, output in
          guard let event = try withdrawal.undo(row, line: line, in: file), try !undone.add(event) else { return }
          output.add([event])
        }
      }
      addStep(writing: withdrawal.nextDeletions)
    }
    addStep(writing: ledger.hiddenUsers.nextEvents)
    let conversion = try Conversion(files, ledger, age, undone, edits)
    for (number, file) in files.enumerated() {
      addStep(reading: file, namesMistakes: true) { try conversion.convert($0, file: number, line: $1, into: &$2) }
    }
    steps.append { try conversion.convertWaiting(into: &$0) }
    steps.append { output in
      output.isWithdrawal = true
      output.add(try undone.next())
      return !output.events.isEmpty
    }
    addStep(writing: ledger.privateUsers.nextUnlocks)
    steps.append { output in
      if let note = try edits.noteOnMissingRows() { output.notes.append(note) }
      return false
    }
    try ledger.note("imported")
    for file in files {
      for column in file.columns.all where column.isWellKnown && ColumnNames.usual[column.name] == nil {
        try ledger.note(CompletenessCheck.fact(thatHidesRows: column, of: file))
      }
    }
    for rule in files.flatMap(\.columns.options.publicValues) {
      for value in rule.values { try ledger.note(Withdrawal.fact(thatIsPublic: value, in: rule.column)) }
    }
  }

  private func addStep(writing next: @escaping () throws -> [Event]) {
    steps.append { output in
      output.add(try next())
      return !output.events.isEmpty
    }
  }

  private func addStep(
    reading file: ImportFile, namesMistakes: Bool, _ take: @escaping (Row, Int, inout Output) throws -> Void
  ) {
    let reader = file.reader()
    steps.append { output in
      guard let rows = try reader.next() else { return false }
      for (line, found) in rows {
        do {
          var fields = try found.get()
          try take(file.columns.row(&fields), line, &output)
        } catch let mistake as Mistake {
          if namesMistakes { output.reject(file, line: line, mistake) }
        }
      }
      return true
    }
  }

  private static func explainingErrors<Value>(_ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let error as DatabaseError {
      throw Failure(description: "the ids of the imported posts cannot be stored: \(error)")
    }
  }
}
