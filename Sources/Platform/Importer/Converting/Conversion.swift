import Social

/// Turns rows into events. A row becomes one only after the post that it is about, so nothing hangs below a post that
/// was left out.
final class Conversion {
  /// Each round tries all rows that still wait.
  private enum Round: Int {
    case files, secondTry, threads
    /// It is now certain that an id is not in the table that the row means, so it may be in the other.
    case otherTable
    case rejection
  }

  private let files: [ImportFile]
  private let ledger: Ledger
  private let age: ExportAge
  private let waiting: WaitingRows
  private let profiles: ProfileParts
  private let refusedFollows: RefusedFollows
  private let undone: UndoneBonds
  private let edits: LaterEdits
  private var changedRows: ChangedRows
  /// Whether the ledger of earlier imports is lost. Up to release 0.4, nothing else knew the hidden users.
  private let lacksHiddenUsers: Bool
  private var round = Round.files
  /// Nil until it is needed.
  private var idsOverlap: Bool?

  init(_ files: [ImportFile], _ ledger: Ledger, _ age: ExportAge, _ undone: UndoneBonds, _ edits: LaterEdits) throws {
    self.files = files
    self.ledger = ledger
    self.age = age
    self.undone = undone
    self.edits = edits
    changedRows = ChangedRows(ledger.file, edits)
    waiting = try WaitingRows(ledger.file)
    lacksHiddenUsers = try ledger.knows("inherited")
    profiles = try ProfileParts(ledger, age)
    refusedFollows = try RefusedFollows(files, ledger, age)
  }

  /// Call it after the last file, until it returns false.
  func convertWaiting(into output: inout HistoryImport.Output) throws -> Bool {
    let rows = try waiting.takeDue()
    for (file, line, stored) in rows {
      var row = stored
      row.type = files[file].columns.type(named: row[.type])
      try convert(row, file: file, line: line, into: &output)
    }
    guard rows.isEmpty else { return true }
    guard let next = Round(rawValue: round.rawValue + 1) else { return false }
    round = next
    if round == .threads { try waiting.index() }
    try waiting.wakeAll()
    return true
  }

  func convert(_ written: Row, file number: Int, line: Int, into output: inout HistoryImport.Output) throws {
    let file = files[number]
    var row = written
    do {
      if round == .files { try ledger.handles.replace(in: &row) }
      if let event = try reservation(row, in: file) { output.add([event]) }
      try refusedFollows.examine(row, in: file)
      let draft = try publicDraft(row, in: file)
      let id = try id(of: draft, row, in: file)
      var about: PostID?
      if let reference = file.reference(of: draft) {
        // A table that has `parent_id` for comments never means one by `post_id`.
        let isExact = row.type == .comment && reference.column == .post && file.omitsParents && file.namesParents
        about = try post(reference, for: draft, inBothTables: !isExact)
        if about == nil, let thread = try thread(ofOrphan: draft) {
          guard file.columns.options.allowsPartial else {
            throw Mistake(
              "no file has the comment \(Mistake.quoted(reference.id)), which may be hidden. "
                + "To put this reply below its post, add --allow-partial")
          }
          about = thread
          output.notes.append(
            "\(file.source.name): line \(line): no file has the comment \(Mistake.quoted(reference.id)), so this reply stands below its post"
          )
        }
        if let parent = about, draft.type == .comment,
          try ledger.privateUsers.wouldPublish(replyBy: draft.user, to: parent)
        {
          // A later row may still show that the thread is private.
          guard round.rawValue < Round.otherTable.rawValue else {
            throw Mistake(
              "the user is private, and everybody could read this reply below a public post", isHidden: true)
          }
          about = nil
        }
        if about == nil {
          guard round != .rejection else {
            let problem =
              lacksHiddenUsers
              ? "is known, and the import.db of earlier imports is missing. Add the file that has it"
              : "was imported, now or earlier with this --data-dir"
            throw Mistake("\(Self.nothing(for: reference)) \(problem)")
          }
          if round == .secondTry, let (id, kind) = try Draft.ownID(of: row) { try ledger.reject(id, kind) }
          return try waiting.add(row, file: number, line: line, awaiting: reference.id)
        }
      }
      if draft.isUnnamed, case let post = try draft.event(id, about: about),
        try changedRows.examine(post, row, in: file)
      {
        // The earlier post's own row may still come.
        guard round.rawValue >= Round.otherTable.rawValue else {
          return try waiting.add(row, file: number, line: line, awaiting: "")
        }
        try changedRows.match(post, row, in: file)
      }
      if !file.columns.options.allowsPublishing, !ledger.privateUsers.isEmpty {
        try requireSameAudience(draft.event(id, about: about), draft, row, in: file)
      }
      guard let (event, value) = try accept(draft, row, in: file, id: id, about: about) else { return }
      if event.writing != nil { try edits.requireCurrent(event, from: file) }
      output.events.append((event, value))
      try ledger.privateUsers.noteWriting(event)
      if draft.own != nil || draft.isUnnamed { try edits.note(event, from: file) }
    } catch var mistake as Mistake {
      // A comment on nothing is rather a post with a wrong --type.
      if let (id, kind) = try? Draft.ownID(of: row), kind == .post || row[.post] ?? row[.parent] != nil {
        try ledger.reject(id, kind)
        if mistake.isHidden {
          try ledger.hide(id, kind)
          try waiting.wake(awaiting: id)
        }
        if mistake.isHidden || row.mark != nil, row[.shared] == nil, let earlier = try ledger.post(id, kind) {
          mistake.reason +=
            try ledger.isDeleted(earlier) ? ". Its earlier import is deleted" : ". Its earlier import stays"
        }
      }
      output.reject(file, line: line, mistake)
    }
  }

  /// The event that keeps the handle of a user who may be banned or private, and whose row is left out.
  private func reservation(_ row: Row, in file: ImportFile) throws -> Event? {
    guard row.type == .profile, let mark = row.mark, mark.weight < .hidden, mark.isAboutStanding,
      let handle = row[.handle], let draft = try? Draft(row, in: file), let id = try? id(of: draft, row, in: file),
      try ledger.hiddenUsers.weight(of: draft.user) != .deleted
    else { return nil }
    try ledger.noteMember(draft.user)
    return try? Event(json: Event.imported(id, draft.user, .profile([.handle: handle])).json)
  }

  /// Throws if the app had hidden the row.
  private func publicDraft(_ row: Row, in file: ImportFile) throws -> Draft {
    if let mark = row.mark, row.type != .profile || mark.weight == .doubtful { throw mark.mistake }
    let draft = try Draft(row, in: file)
    guard draft.type.publishes else { return draft }
    if try ledger.hiddenUsers.has(draft.user) {
      // The suspension hides a banned user's profile.
      if draft.type == .profile, try ledger.hiddenUsers.weight(of: draft.user) == .hidden { return draft }
      throw Mistake("the user is marked as deleted, banned or hidden, so this is left out", isHidden: true)
    }
    if draft.type != .profile { try requireKnown(draft.user, "this user") }
    if let target = draft.followed {
      if try ledger.hiddenUsers.has(target) {
        throw Mistake("the followed user is marked as deleted, banned or hidden, so this is left out", isHidden: true)
      }
      try requireKnown(target, "the followed user")
    }
    if let (id, kind) = draft.own, try ledger.isHidden(id, kind) {
      throw Mistake("id: another row with \(Mistake.quoted(id)) is hidden, here or in a newer file", isHidden: true)
    }
    if let (id, kind) = draft.own, try age.isOutdated(file, publishing: id, kind) {
      throw Mistake("a newer file hides it. " + ExportAge.advice, isHidden: true)
    }
    return draft
  }

  /// An owner's `unlock` has published only the posts, replies and shares that were on the platform then.
  private func requireSameAudience(_ event: Event, _ draft: Draft, _ row: Row, in file: ImportFile) throws {
    guard let owner = try ledger.privateUsers.audienceOwner(of: event), try ledger.privateUsers.isUnlockedByOwner(owner)
    else { return }
    var known = event
    if draft.isUnnamed, let earlier = try UnnamedPosts(file: ledger.file).find(event.id, row) {
      if event.type == .share { return }
      known.id = earlier.id
    }
    if try ledger.deletions.outdate(known) || edits.changesNothing(known, from: file) { return }
    throw Mistake(
      "the user \(Mistake.quoted(owner.description)) is private here, but has unlocked the account on the platform. "
        + "To publish this \(event.type.rowName), add --allow-publish")
  }

  private func requireKnown(_ user: UserID, _ name: String) throws {
    if let source = try ledger.roster.source(lacking: user) {
      throw Mistake(
        "\(source) has no row for \(name), who may be private or banned. "
          + "If users without a row are public, add --allow-partial")
    }
    guard lacksHiddenUsers, try !ledger.isKnown(user) else { return }
    throw Mistake(
      "an earlier import may have hidden \(name), and its import.db is missing. "
        + "Add the file of users, with the columns that hide them")
  }

  private func id(of draft: Draft, _ row: Row, in file: ImportFile) throws(Mistake) -> EventID {
    do throws(Mistake) {
      let time = try file.time(of: row)
      if time == nil, draft.needsTime, !draft.hasEventID { throw Mistake("created_at: is missing") }
      let id = draft.id(at: time)
      try file.requirePast(id.milliseconds)
      return id
    } catch {
      // A wrong time must not cost a user's protection.
      guard [.block, .mute, .delete, .accountDeleted].contains(draft.type) else { throw error }
      return draft.id(at: 0)
    }
  }

  /// Nil if it has not been imported so far. Throws if it is hidden.
  private func post(_ reference: Draft.Reference, for draft: Draft, inBothTables: Bool) throws -> PostID? {
    let id = reference.id
    let kind = reference.kind
    var hidden: Mistake {
      Mistake("\(Self.nothing(for: reference)) is imported, because it is hidden", isHidden: true)
    }
    var found = try ledger.post(id, kind) ?? PostID(id)
    if found != nil, !draft.type.publishes { return found }
    if try ledger.isHidden(id, kind) { throw hidden }
    if found == nil, inBothTables, round == .otherTable, try !ledger.wasRejected(id, kind),
      draft.parent == nil || draft.about?.id == id
    {
      found = try ledger.post(id, kind == .post ? .comment : .post)
      // If each table counts its own ids, the other's is a different post.
      if found != nil, idsOverlap == nil { idsOverlap = try ledger.idsOverlap() }
      if idsOverlap == true { return nil }
    }
    if let found, try ledger.isDeleted(found) { throw hidden }
    return found
  }

  /// `parent_id: no comment “7”`.
  private static func nothing(for reference: Draft.Reference) -> String {
    "\(reference.column.names[0]): no \(reference.kind == .post ? "post" : "comment") \(Mistake.quoted(reference.id))"
  }

  /// The post of a reply whose parent is in no file at all.
  private func thread(ofOrphan draft: Draft) throws -> PostID? {
    guard round == .otherTable, let parent = draft.parent, let about = draft.about,
      try !ledger.wasRejected(parent, .comment)
    else { return nil }
    return try post(about, for: draft, inBothTables: true)
  }

  /// Throws for a follow that the user's timeline would ignore.
  private func countFollow(by user: UserID) throws {
    let sql: StaticString = "INSERT INTO follow_count VALUES (?, 1) ON CONFLICT DO UPDATE SET n = n + 1 RETURNING n"
    guard let count = try ledger.file.run(sql, user.description).flatMap({ Int($0) }), count > Bond.maximumFollows
    else { return }
    throw Mistake(
      "the user follows more than \(Bond.maximumFollows) accounts, which is the limit. Export only the follows to keep")
  }

  /// Nil if the row has nothing to store.
  private func accept(_ draft: Draft, _ row: Row, in file: ImportFile, id: EventID, about: PostID?) throws
    -> (Event, [UInt8])?
  {
    var event = try draft.event(id, about: about)
    if case .profile(let given) = event.action {
      guard let parts = try profiles.parts(given, of: event, row, in: file) else { return nil }
      event.action = .profile(parts)
    }
    let value = event.json
    do throws(EventError) { _ = try Event(json: value) } catch { throw Mistake(error.description) }
    if draft.type == .follow { try countFollow(by: draft.user) }
    if draft.type.publishes { try ledger.noteMember(draft.user) }
    try undone.noteLiving(event)
    if let (id, kind) = draft.own { try remember(id, kind, as: event.postID) }
    if let alias = draft.alias, let about { try remember(alias, .post, as: about) }
    if draft.isUnnamed {
      let unnamed = UnnamedPosts(file: ledger.file)
      if draft.type != .share, let rival = try unnamed.rival(of: event.postID, row), try edits.lacksRow(rival) {
        throw Mistake(
          "an earlier import has another text of this user at this time, which stays. "
            + "If this is its new text, import the whole table, or send an edit of the post \(rival). "
            + "If it is another post, give it an id")
      }
      event.id = try unnamed.findOrAdd(event.postID, row).id
      guard event.id.milliseconds == id.milliseconds else { throw Mistake("it " + Self.hasOtherTime) }
    }
    if draft.own != nil || draft.isUnnamed, try ledger.isDeleted(event.postID) {
      throw Mistake("an export has marked it as hidden, and a deleted post cannot come back", isHidden: true)
    }
    return (event, event.id == id ? value : event.json)
  }

  private static let hasOtherTime =
    "was imported before with another time, which it keeps. Were --time-zone and --dates the same?"

  private func remember(_ id: String, _ kind: Ledger.Kind, as post: PostID) throws {
    let known = try ledger.add(id, kind, as: post)
    guard known != post else { return try waiting.wake(awaiting: id) }
    let isMoved = known.author == post.author && known.id.milliseconds != post.id.milliseconds
    throw Mistake(
      "id: \(Mistake.quoted(id)) " + (isMoved ? Self.hasOtherTime : "was imported before, with another user or post"))
  }
}
