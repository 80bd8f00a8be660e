import Database
import Social

/// Turns files with an app's past into events. The caller reads the files and writes the events.
///
/// A row waits if the post that it names has not come yet, or if its date could be read in two ways. So the rows and
/// files may have any order.
public final class HistoryImport {
  public struct Options: Sendable {
    /// The type of rows that name none. Nil: as the file's name says.
    public var type: EventType?
    public var names = ColumnNames()
    public var dateOrder: DateOrder?
    /// The zone of times that name none.
    public var zone = "UTC"
    /// The values of the chosen column that mean public.
    private(set) var publicValues: Set<String> = []
    /// Unix milliseconds. Later times are rejected.
    public var now: Int64

    public init(now: Int64) { self.now = now }

    /// Of the rows with this column, takes only those with one of these values.
    public mutating func takeOnly(_ values: [String], of column: String) {
      names.choose(column)
      publicValues = Set(values)
    }
  }

  /// A line that was not imported.
  public struct Rejection: Equatable, Sendable {
    public var file: String
    public var line: Int
    public var reason: String
  }

  public struct Output: Sendable {
    /// Each event with its value for the log.
    public var events: [(event: Event, value: [UInt8])] = []
    public var rejections: [Rejection] = []
    /// What people should know about how a file was read.
    public var notes: [String] = []
  }

  /// A reason why the import cannot go on.
  public struct Failure: Error, CustomStringConvertible {
    public var description: String
  }

  private struct File {
    var name: String
    var type: EventType?
    var times: TimeReader
    var content: SavedFile
    /// Whether one of its comments has had a `post_id`. Otherwise their `parent_id` means a post.
    var namesPosts = false
  }

  /// In the second round all dates can be read, and in the third all posts are known.
  private enum Round { case first, second, third }

  private let options: Options
  private let ledger: Ledger
  private var files: [File] = []
  private var round = Round.first
  /// Users who are marked as deleted or private.
  private var withheld: Set<UserID> = []
  /// Nil until it is needed.
  private var idsOverlap: Bool?
  /// The numbers of the waiting rows that this round still has to try.
  private var turn: (after: Int64, last: Int64) = (0, 0)

  /// `ledger` is the file that remembers the app's ids.
  public init(ledger path: String, _ options: Options) throws(Failure) {
    self.options = options
    do throws(DatabaseError) { ledger = try Ledger(path: path) } catch { throw Self.failure(error) }
  }

  /// Our type for a name such as `users` or `reply`. Nil if there is none.
  public static func type(named name: String) -> EventType? { Draft.type(named: name) }

  /// The type that a file's name suggests. Open the files of users first, because they say whose rows to leave out.
  public static func type(ofFile name: String) -> EventType? {
    // `post_likes.csv` and `likes_of_posts.csv` have likes.
    let words = (name.split(separator: "/").last ?? "").lowercased().split { !$0.isLetter }
    let parts = words.split { ["of", "on", "by", "for", "per", "from", "with"].contains($0) }
    return parts.compactMap { $0.compactMap { type(named: String($0)) }.last }.first
  }

  /// Begins the next file.
  public func open(_ name: String) throws(Failure) {
    guard let times = TimeReader(zone: options.zone, order: options.dateOrder) else {
      throw Failure(
        description: "there is no time zone \(Mistake.quoted(options.zone)). Use a name such as Europe/Berlin")
    }
    files.append(File(name: name, type: Self.type(ofFile: name), times: times, content: SavedFile(options.names)))
  }

  /// Takes the next bytes of the file. An empty piece means its end.
  public func read(_ piece: [UInt8]) throws(Failure) -> Output {
    let file = files.count - 1
    var rows: [(line: Int, row: Result<Row, Mistake>)] = []
    do throws(Mistake) { try files[file].content.read(piece) { rows.append(($0, $1)) } } catch {
      throw Failure(description: "\(files[file].name): \(error.reason)")
    }
    var output = try convert(rows.map { (file, $0.line, $0.row) })
    if piece.isEmpty {
      files[file].times.settleOrder()
      output.notes = files[file].content.notes.map { "\(files[file].name): \($0)" }
    }
    return output
  }

  /// Call it after the last file until it returns nil. It converts some of the rows that have waited.
  public func finish() throws(Failure) -> Output? {
    while turn.after == turn.last {
      guard round != .third else { return nil }
      round = round == .first ? .second : .third
      turn.last = ledger.heldCount
    }
    let rows: [Ledger.Waiting]
    do throws(DatabaseError) { rows = try ledger.held(after: turn.after, upTo: turn.last) } catch {
      throw Self.failure(error)
    }
    turn.after += Int64(rows.count)
    return try convert(rows.map { ($0.file, $0.line, .success($0.row)) })
  }

  private static func failure(_ error: DatabaseError) -> Failure {
    Failure(description: "the ids of the imported posts cannot be stored: \(error)")
  }

  // MARK: - Rows

  private enum Obstacle: Error {
    case mistake(Mistake)
    case mustWait
    case database(DatabaseError)
  }

  private func convert(_ rows: [(file: Int, line: Int, row: Result<Row, Mistake>)]) throws(Failure) -> Output {
    var output = Output()
    do throws(DatabaseError) {
      try ledger.transaction { () throws(DatabaseError) in
        for (file, line, found) in rows {
          var row = Row()
          do throws(Obstacle) {
            row = try found.mapError(Obstacle.mistake).get()
            output.events.append(try event(&row, in: file))
          } catch {
            switch error {
            case .mistake(let mistake):
              output.rejections.append(Rejection(file: files[file].name, line: line, reason: mistake.reason))
              let type = row[.type].flatMap(Draft.type) ?? options.type ?? files[file].type
              // A comment on nothing is rather a post with a wrong --type.
              let isComment = type == .comment && row[.post] ?? row[.parent] != nil
              if let id = row[.id] ?? row[type == .post ? .post : .comment], type == .post || isComment {
                try ledger.reject(id, type == .post ? .post : .comment)
              }
            case .mustWait: try ledger.hold(.init(file: file, line: line, row: row))
            case .database(let error): throw error
            }
          }
        }
      }
    } catch { throw Self.failure(error) }
    return output
  }

  private func event(_ row: inout Row, in file: Int) throws(Obstacle) -> (Event, [UInt8]) {
    let draft = try draft(&row, in: file)
    if draft.isWithheld { withheld.insert(draft.user) }
    guard !withheld.contains(draft.user) else {
      let others = draft.isWithheld ? ". So are the user's later rows in this import, but no others" : ""
      throw .mistake(Mistake("the user is marked as deleted or private, and left out" + others))
    }
    let id = draft.id(at: try time(of: draft, in: file))
    guard id.milliseconds <= options.now + 5 * 60_000 else {
      throw .mistake(Mistake("created_at: is in the future. Is --time-zone right?"))
    }
    var reference = draft.about
    if draft.type == .comment, row[.post] != nil { files[file].namesPosts = true }
    if draft.type == .comment, reference?.kind == .comment, !files[file].namesPosts {
      if round == .first { reference = nil } else { reference?.kind = .post }
    }
    let about = try post(for: reference)
    let own = PostID(author: draft.user, id: id)
    let event: Event
    // A row that must wait is checked with a stand-in, because its own id must be known to its replies.
    do throws(Mistake) { event = try draft.event(id, about: about ?? own) } catch { throw .mistake(error) }
    let value = event.json
    do throws(EventError) { _ = try Event(json: value) } catch { throw .mistake(Mistake(error.description)) }
    if let (id, kind) = draft.own { try remember(id, kind, as: own) }
    if let alias = draft.alias, let about { try remember(alias, .post, as: about) }
    guard let missing = draft.about?.id, about == nil else { return (event, value) }
    guard round == .third else { throw .mustWait }
    throw .mistake(
      Mistake("post_id: no post \(Mistake.quoted(missing)) was imported, now or earlier with this --data-dir"))
  }

  /// A row may name people by the handles that their own rows have. These are replaced by their ids.
  private func draft(_ row: inout Row, in file: Int) throws(Obstacle) -> Draft {
    func read(_ row: Row) throws(Obstacle) -> Draft {
      do throws(Mistake) { return try Draft(row, options, guessed: files[file].type) } catch {
        throw .mistake(error)
      }
    }
    let (draft, written) = (try read(row), row)
    do throws(DatabaseError) {
      guard draft.type != .profile else {
        if let handle = row[.handle] { try ledger.add(handle: handle, of: draft.user) }
        return draft
      }
      for column in [Column.user, .follower, .target] {
        let isUnnamed = column == .user && row[.user] ?? row[.follower] == nil
        guard let name = isUnnamed ? row[.handle] : row.mayBeHandle(column) ? row[column] : nil,
          isUnnamed || UserID(name)?.isNumber != true, let user = try ledger.user(withHandle: name)
        else { continue }
        row.set((column, 0), to: user)
      }
    } catch { throw .database(error) }
    return row == written ? draft : try read(row)
  }

  private func time(of draft: Draft, in file: Int) throws(Obstacle) -> Int64? {
    guard let text = draft.time else {
      if draft.needsTime, !draft.hasEventID { throw .mistake(Mistake("created_at: is missing")) }
      return nil
    }
    do throws(TimeReader.Fault) { return max(0, try files[file].times.milliseconds(text)) } catch {
      if error == .ambiguous, round == .first { throw .mustWait }
      let problem =
        error == .ambiguous
        ? "could have the day or the month first. Say which with --dates dmy or --dates mdy"
        : "is no time that can be read. Write it like 2021-03-05 15:04:05 or 2021-03-05T15:04:05+01:00"
      throw .mistake(Mistake("created_at: \(Mistake.quoted(text)) \(problem)"))
    }
  }

  /// Only at the end is it certain that an id is not in the table that the row means. It may then be in the other, unless
  /// each table counts its own ids.
  private func post(for reference: (id: String, kind: Ledger.Kind)?) throws(Obstacle) -> PostID? {
    guard let (id, kind) = reference else { return nil }
    do throws(DatabaseError) {
      if let post = try ledger.post(id, kind) { return post }
      if let post = PostID(id) { return post }
      guard round == .third, let other = try ledger.post(id, kind == .post ? .comment : .post) else { return nil }
      if idsOverlap == nil { idsOverlap = try ledger.idsOverlap() }
      return idsOverlap == true ? nil : other
    } catch { throw .database(error) }
  }

  private func remember(_ id: String, _ kind: Ledger.Kind, as post: PostID) throws(Obstacle) {
    do throws(DatabaseError) { if try ledger.add(id, kind, as: post) { return } } catch { throw .database(error) }
    throw .mistake(Mistake("id: \(Mistake.quoted(id)) was imported before, with another user or time"))
  }
}
