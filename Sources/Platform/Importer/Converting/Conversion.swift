import Social

/// Turns rows into events. A row becomes one only after the post that it is about, so nothing hangs below a post that
/// was left out.
final class Conversion {
  /// Each round tries all rows that still wait.
  private enum Round: Int {
    case files, secondTry, threads
    /// No later row can change what a row that has its post means.
    case decisions
    case rejection
  }

  private static let hasOtherTime =
    "was imported before with another time, which it keeps. Were --time-zone and --dates the same?"

  private let files: [ImportFile]
  private let ledger: Ledger
  private let audience: Audience
  private let undone: UndoneBonds
  private let edits: LaterEdits
  private let waiting: WaitingRows
  private var round = Round.files

  init(_ files: [ImportFile], _ audience: Audience, _ undone: UndoneBonds, _ edits: LaterEdits) throws {
    self.files = files
    self.audience = audience
    self.undone = undone
    self.edits = edits
    ledger = audience.ledger
    waiting = try WaitingRows(ledger.file)
    try ledger.file.run("CREATE TEMP TABLE follow_count(user TEXT PRIMARY KEY, n INTEGER NOT NULL) WITHOUT ROWID")
  }

  /// Call it after the last file, until it returns false.
  func convertWaiting(into output: inout HistoryImport.Output) throws -> Bool {
    let rows = try waiting.takeDue()
    for (file, row) in rows { try convert(row, file: file, into: &output) }
    guard rows.isEmpty else { return true }
    guard let next = Round(rawValue: round.rawValue + 1) else { return false }
    round = next
    if round == .threads { try waiting.index() }
    try waiting.wakeAll()
    return true
  }

  func convert(_ written: Row, file number: Int, into output: inout HistoryImport.Output) throws {
    let file = files[number]
    var row = written
    do {
      if row.isMarked { throw Mistake.hidden }
      if row.has(.userHandle) || row.has(.targetHandle) { try ledger.handles.resolve(&row) }
      let draft = try file.draft(row)
      try audience.admit(draft)
      let id = try id(of: draft, in: file)
      let about = try draft.about.flatMap { try post($0, for: draft) }
      if let awaited = draft.about, about == nil {
        if round == .rejection { throw Mistake("no \(awaited) was imported, now or earlier with this --data-dir") }
        return try waiting.add(row, file: number, awaiting: awaited.id)
      }
      let event = try draft.event(id, about: about)
      if let objection = try objection(to: event, draft) {
        if round.rawValue >= Round.decisions.rawValue { throw objection }
        return try waiting.add(row, file: number, awaiting: "")
      }
      try accept(event, draft, in: file, into: &output)
    } catch let mistake as Mistake {
      if mistake.isHidden, let own = try? Draft.ownID(of: row) {
        try ledger.posts.hide(own)
        try waiting.wake(awaiting: own.id)
      }
      output.reject(line: row.line, of: file, mistake)
    }
  }

  private func id(of draft: Draft, in file: ImportFile) throws(Mistake) -> EventID {
    do throws(Mistake) {
      return try file.id(of: draft)
    } catch {
      // A wrong time must not cost a user's protection.
      guard [.block, .mute, .delete, .accountDeleted].contains(draft.type) else { throw error }
      return draft.id(at: 0)
    }
  }

  /// Nil if it has not been imported so far. Throws if it is hidden.
  private func post(_ app: AppID, for draft: Draft) throws -> PostID? {
    let found = try ledger.posts.post(app) ?? PostID(app.id)
    if found != nil, !draft.type.publishes { return found }
    if try ledger.posts.isHidden(app) { throw Mistake.hidden }
    guard let found else { return nil }
    if try ledger.posts.isDeleted(found) || ledger.accounts.isHidden(found.author) { throw Mistake.hidden }
    return found
  }

  /// A reason against the event that a later row may still remove.
  private func objection(to event: Event, _ draft: Draft) throws -> Mistake? {
    if try audience.publishesPrivateReply(event) { return .hidden }
    guard draft.isUnnamed, event.writing != nil, let earlier = try edits.predecessor(of: event),
      try ledger.posts.unnamed.find(event.id, draft.row) == nil
    else { return nil }
    return Mistake(
      "an earlier import has another text of this user at this time, which stays. "
        + "If this is its new text, send an edit of the post \(earlier). If it is another post, give it an id")
  }

  // MARK: - Accepted rows

  private func accept(_ drafted: Event, _ draft: Draft, in file: ImportFile, into output: inout HistoryImport.Output)
    throws
  {
    var event = drafted
    if case .profile(let given) = event.action {
      guard let parts = try profileParts(given, draft) else { return }
      event.action = .profile(parts)
    }
    let value = event.json
    do throws(EventError) { _ = try Event(json: value) } catch { throw Mistake(error.description) }
    let owner = try audience.owner(of: event)
    if let owner, try ledger.accounts.standing(of: owner).isExposed {
      try requireStored(event, draft, in: file, owner: owner)
    }
    if draft.type == .follow { try countFollow(by: draft.user) }
    try identify(&event, draft)
    if draft.type.publishes { try ledger.accounts.noteMember(draft.user) }
    try undone.noteLiving(event)
    if draft.type == .post || draft.type == .comment {
      if let owner { try ledger.posts.note(event.postID, inThreadOf: owner) }
      try edits.note(event, from: file)
    }
    let isHidden = try owner != nil || audience.isRestricted(event)
    output.events.append(.init(event, value: event.id == drafted.id ? value : event.json, isHidden: isHidden))
  }

  /// In a later import, an empty field removes its part, unless another row has a value. Nil if no event is needed.
  private func profileParts(_ given: [ProfileField: String], _ draft: Draft) throws -> [ProfileField: String]? {
    let standing = try ledger.accounts.standing(of: draft.user)
    let removable: [(part: ProfileField, field: Field, fact: Standing)] = [
      (.name, .name, .hasName), (.picture, .picture, .hasPicture), (.bio, .bio, .hasBio),
    ]
    var parts = given
    for (part, field, fact) in removable where ledger.isRepeated && draft.row.has(field) && !standing.contains(fact) {
      parts[part] = ""
    }
    guard parts.isEmpty else { return parts }
    // An event needs a part. An empty name would replace the name that another row has given.
    return standing.isDisjoint(with: [.hasName, .isMember]) && !ledger.isLost ? [.name: ""] : nil
  }

  /// An owner's `unlock` has published only the posts, replies and shares that were on the platform then.
  private func requireStored(_ event: Event, _ draft: Draft, in file: ImportFile, owner: UserID) throws {
    var known = event
    if draft.isUnnamed, let earlier = try ledger.posts.unnamed.find(event.id, draft.row) {
      if event.type == .share { return }
      known.id = earlier.id
    }
    if try ledger.isOutdated(known) || edits.changesNothing(known, from: file) { return }
    throw Mistake(
      "the user \(owner.description.quoted) is private here, but has unlocked the account on the platform. "
        + "To publish this \(event.type.rowName), export the user as public")
  }

  /// Throws for a follow that the user's timeline would ignore.
  private func countFollow(by user: UserID) throws {
    let sql: StaticString = "INSERT INTO follow_count VALUES (?, 1) ON CONFLICT DO UPDATE SET n = n + 1 RETURNING n"
    guard let count = try ledger.file.integer(sql, user.description), count > Bond.maximumFollows else { return }
    throw Mistake(
      "the user follows more than \(Bond.maximumFollows) accounts, which is the limit. Export only the follows to keep")
  }

  /// Records which post the row stands for. One without an id gets that of its earlier import.
  private func identify(_ event: inout Event, _ draft: Draft) throws {
    if let own = draft.own { try remember(own, as: event.postID) }
    if let alias = draft.alias, let shared = event.about { try remember(alias, as: shared) }
    if draft.isUnnamed {
      let id = try ledger.posts.unnamed.findOrAdd(event.postID, draft.row).id
      guard id.milliseconds == event.id.milliseconds else { throw Mistake("it " + Self.hasOtherTime) }
      event.id = id
    }
    if draft.own != nil || draft.isUnnamed, try ledger.posts.isDeleted(event.postID) {
      throw Mistake("an earlier import has deleted it, and a deleted post cannot come back")
    }
  }

  private func remember(_ app: AppID, as post: PostID) throws {
    let known = try ledger.posts.add(app, as: post)
    guard known != post else { return try waiting.wake(awaiting: app.id) }
    let isMoved = known.author == post.author && known.id.milliseconds != post.id.milliseconds
    throw Mistake("the \(app) " + (isMoved ? Self.hasOtherTime : "was imported before, with another user or post"))
  }
}
