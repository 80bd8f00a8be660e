import Social

/// The first reading of a file. The ledger learns its users, their handles, and its hidden posts.
final class FileSurvey {
  private let file: ImportFile
  private let ledger: Ledger
  private var questions: [Question] = []
  /// The first line that has shown each order of day and month, and the first that could have either.
  private var orders: [TimeSettings.Order: Int] = [:]
  private var ambiguousTime: (line: Int, text: String)?
  private var typesThatNeedTime: [EventType] = []

  init(_ file: ImportFile, _ ledger: Ledger) {
    self.file = file
    self.ledger = ledger
  }

  func run() throws -> [Question] {
    do {
      repeat {
        file.mapper.hasLateMark = false
        try read()
      } while file.mapper.hasLateMark
    } catch let question as Question {
      return [question]
    }
    settleOrderOfDates()
    if file.mapper.questions.isEmpty { askForMissingColumns() }
    if file.counts.isEmpty, file.mapper.questions.isEmpty, file.settings.type?.protects != false {
      ask(nil, "it has no rows, but may be the file that says what is hidden. Export it again, or leave it out")
    }
    return file.mapper.questions + questions
  }

  /// One is enough: a broken file could otherwise have one for each line.
  private func ask(_ line: Int?, _ text: String, answers: [Question.Answer] = []) {
    if questions.isEmpty { questions.append(Question(file.name, line: line, text, answers: answers)) }
  }

  private func read() throws {
    file.counts = []
    let reader = file.reader()
    try reader.eachRecord { record in
      file.isJSON = reader.isJSON
      var type = file.mapper.columns.all.contains(where: \.isType) ? nil : file.settings.type
      do {
        guard let row = try file.mapper.row(record) else { return }
        type = row.account.isEmpty ? row.type : .profile
        try learn(from: row)
        if record.isUnterminated { judgeEnd(record, row) }
      } catch let mistake as Mistake {
        // Other lines are rejected later, which publishes nothing.
        guard type?.protects != false else { return }
        ask(record.line, "\(mistake.reason). The line may hide something, so correct or remove it")
      }
    }
    file.digest = reader.digest
  }

  private func learn(from row: Row) throws {
    count(row)
    if let time = row.writtenTime { noteOrder(in: time, line: row.line) }
    if row.type == .profile {
      try learnUser(row)
    } else if !row.account.isEmpty {
      try ledger.restrictions.note(row, of: Draft.actor(of: row))
    }
    if row.isMarked {
      file.hasMarkedRows = true
      if let own = try Draft.ownID(of: row) {
        if row.deletedBy == nil { try ledger.posts.hide(own) } else { try ledger.posts.hideForever(own) }
      }
    } else if row.type == .post, let id = row[.id], let other = row[.post], other != id {
      ask(row.line, "the post has an id and another post_id. Map one of them to parent_id, shared_id or ignore")
    }
  }

  private func count(_ row: Row) {
    if let place = file.counts.firstIndex(where: { $0.type == row.type }) {
      file.counts[place].count += 1
    } else {
      file.counts.append((row.type, 1))
    }
    guard !row.isMarked, row.suspendedBy == nil else { return }
    if !file.liveTypes.contains(row.type) { file.liveTypes.append(row.type) }
    if !row.has(.time), !typesThatNeedTime.contains(row.type), (try? file.draft(row))?.needsTime == true {
      typesThatNeedTime.append(row.type)
    }
  }

  private func learnUser(_ row: Row) throws {
    if let id = row[.id], let other = row[.user], other != id {
      let answer = Question.Answer.ignoring("user:id", if: "other rows name users by the second one")
      return ask(row.line, "the user has an id and another user_id. Map one of them to ignore", answers: [answer])
    }
    let user = try Draft.actor(of: row)
    var facts = Standing.hasRow
    if row[.name] != nil { facts.insert(.hasName) }
    if row[.picture] != nil { facts.insert(.hasPicture) }
    if row[.bio] != nil { facts.insert(.hasBio) }
    try ledger.accounts.add(facts, to: user)
    try ledger.restrictions.note(row, of: user)
    if let handle = row[.handle] { try ledger.handles.add(handle, of: user) }
  }

  // MARK: - Dates

  private func noteOrder(in time: String, line: Int) {
    // A time that begins with its year says nothing about the order of day and month.
    guard file.times.order == nil, !time.utf8.prefix(4).allSatisfy(\.isDigit) else { return }
    switch file.times.read(time) {
    case .time(_, let order?): orders[order] = orders[order] ?? line
    case .ambiguous: ambiguousTime = ambiguousTime ?? (line, time)
    case .time, .unreadable: break
    }
  }

  /// A file is unambiguous if only one order can read all its dates.
  private func settleOrderOfDates() {
    if orders.count == 1 { file.times.order = orders.keys.first }
    guard orders.count != 1, let (line, text) = ambiguousTime else { return }
    var answers: [Question.Answer] = [
      .init("dates", "dmy", if: "the day comes first"), .init("dates", "mdy", if: "the month comes first"),
    ]
    var parts = "the day or the month"
    if file.times.mayBeginWithYear(text) {
      parts = "the year or another part"
      answers.append(.init("dates", TimeReader.yearFirstDate, if: "the year comes first"))
    }
    ask(line, "created_at: \(text.quoted) could have \(parts) first", answers: answers)
  }

  // MARK: - Completeness

  /// Spreadsheets write no final line break, but neither does an export that was cut off.
  private func judgeEnd(_ record: Record, _ row: Row) {
    guard let (use, value) = file.mapper.use(ofLastCellIn: record, row) else { return }
    if use.fields.contains(where: \.isReference) { file.rowWithOpenID = row }
    let isPublic = !row.isMarked && row.suspendedBy == nil
    if isPublic, use.marks.contains(where: { $0.mayBeCut(value) }) { questions.append(.truncation(of: file, row)) }
  }

  private func askForMissingColumns() {
    for shape in file.mapper.shapes where file.liveTypes.contains(shape.type) {
      var needs: [[Field]] = shape.type == .profile ? [[.id, .user, .handle]] : [[.user, .userHandle]]
      if shape.type.hasTarget { needs.append([.target, .targetHandle]) }
      if Field.post.belongs(to: shape.type), shape.type != .post { needs.append([.post, .comment, .parent, .shared]) }
      if Field.text.belongs(to: shape.type) { needs.append([.text, .title, .attachments, .shared]) }
      if typesThatNeedTime.contains(shape.type) { needs.append([.time]) }
      for choices in needs where shape.fields.isDisjoint(with: choices) {
        let text = "the column is missing. Export it, or map the column that has it for the type \(shape.type.rowName)"
        questions.append(Question(file.name, line: file.mapper.columns.all.first?.line, column: choices[0].title, text))
      }
    }
  }
}

extension Question {
  static func truncation(of file: ImportFile, _ row: Row) -> Question {
    let text = "the file may be cut off here. Export it again, or end this line with a line break if it is complete"
    return Question(file.name, line: row.line, text)
  }
}
