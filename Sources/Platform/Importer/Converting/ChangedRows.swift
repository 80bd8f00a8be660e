import Social

/// Tells a changed row without an id from a new one.
///
/// A changed row has the author, the time and the parent of an earlier post whose own row is gone. But that row may be in
/// another part of the export. So the time must also be exact, or the file must repeat rows of other times.
struct ChangedRows {
  private let unnamed: UnnamedPosts
  private let edits: LaterEdits
  /// For each file, the times of up to two of its rows that an earlier import had, too.
  private var repeatedTimes: [String: Set<Int64>] = [:]

  init(_ file: LedgerFile, _ edits: LaterEdits) {
    unnamed = UnnamedPosts(file: file)
    self.edits = edits
  }

  /// Whether a row is unknown, and may be a changed one. `post` has the id that follows from the row.
  mutating func examine(_ post: Event, _ row: Row, in file: ImportFile) throws -> Bool {
    guard post.writing != nil, try edits.predecessor(of: post) != nil else { return false }
    guard try unnamed.find(post.id, row) != nil else { return true }
    if repeatedTimes[file.source.name, default: []].count < 2 {
      repeatedTimes[file.source.name, default: []].insert(post.id.milliseconds)
    }
    return false
  }

  /// Gives such a row its earlier post, if that is certain enough. Call it after all unchanged rows.
  func match(_ post: Event, _ row: Row, in file: ImportFile) throws {
    guard let earlier = try edits.predecessor(of: post) else { return }
    let time = post.id.milliseconds
    let hasSeconds = time % 60_000 != 0
    let isRepeatedFile = repeatedTimes[file.source.name, default: []].contains { $0 != time }
    guard hasSeconds && earlier.isAlone || isRepeatedFile else { return }
    var changed = post
    changed.id = earlier.post.id
    try edits.requireCurrent(changed, from: file)
    try unnamed.assign(post.id, row, to: earlier.post)
  }
}
