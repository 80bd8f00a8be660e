import Social

/// Drafts a mapping for the user to review. Only here are names guessed, and never those of columns that hide rows.
package enum MappingDraft {
  private static let shownValueCount = 6

  private static let usualNames: [Field: [String]] = [
    .id: ["uuid", "app_id", "_id.$oid"],
    .user: [
      "account_id", "actor_id", "creator_id", "person_id", "from_user_id", "blocker_id", "muter_id", "post_author",
    ],
    .target: ["followed_id", "following_id", "target_account_id", "to_user_id", "blocked_id", "muted_id"],
    .post: ["status_id", "tweet_id"],
    .parent: ["in_reply_to_id", "in_reply_to_status_id", "reply_to_id", "parent_comment_id", "comment_parent"],
    .shared: ["reblog_of_id", "repost_of_id", "retweet_of_id", "retweeted_status_id", "shared_post_id"],
    .title: ["post_title", "headline"],
    .text: ["full_text", "message", "caption", "post_content"],
    .time: ["timestamp", "created", "inserted_at", "posted_at", "post_date", "creation_date", "created_at.$date"],
    .name: ["full_name"],
    .handle: ["screen_name"],
    .picture: ["picture_url", "avatar_url", "avatar"],
  ]

  /// The text of the mapping file, and the number of its lines that need an answer. It keeps what `options` state.
  /// Throws a `Question` if a file cannot be read.
  package static func table(for sources: [ImportSource], _ options: ImportOptions) throws -> (text: String, open: Int) {
    var lines: [(line: Mapping.Line, remark: String)] = []
    for source in sources {
      let baseName = source.name.lastPathStep
      let isUnique = sources.count { $0.name.lastPathStep == baseName } == 1
      lines += try draft(source, as: isUnique ? baseName : source.name, options)
    }
    let statesPrivacy = lines.contains { [.isPrivate, .userIsPrivate].contains($0.line.meaning?.field) }
    if options.mapping.isAllPublic || !statesPrivacy {
      let line = Mapping.Line(column: "*", meaning: options.mapping.isAllPublic ? .allPublic : nil)
      lines.append((line, "Write all_public if no account is private. Otherwise map a column to is_private"))
    }
    return (Mapping.table(of: lines), lines.count { $0.line.meaning == nil && !$0.line.listsValues })
  }

  private static func draft(_ source: ImportSource, as file: String, _ options: ImportOptions) throws
    -> [(line: Mapping.Line, remark: String)]
  {
    let settings = options.settings(of: source.name)
    let columns = Columns(source.name, options.mapping.lines)
    let values = try firstValues(RecordReader(source, settings, columns))
    var lines: [(line: Mapping.Line, remark: String)] = []
    if settings.type != nil || !columns.all.contains(where: \.isType) {
      let line = Mapping.Line(file: file, column: "*", meaning: settings.type.map(Mapping.Meaning.rows))
      lines.append((line, "The type of its rows"))
    }
    var taken = Set(columns.all.compactMap { Field(documented: $0.name) })
    for column in columns.all {
      let seen = values[column.index] ?? []
      if column.hasMembers || !column.hasName, seen.allSatisfy(\.isEmpty) { continue }
      var stated = column.lines.filter { $0.meaning != nil || $0.listsValues }
      if stated.contains(where: { $0.number == nil && $0.meaning != nil }) { stated.removeAll { $0.number != nil } }
      var remark = ""
      if stated.isEmpty {
        let documented = Field(documented: column.name)
        let guess = usualNames.first { $1.contains { $0.columnKey == column.name.columnKey } }?.key
        var field = documented ?? guess.flatMap { taken.insert($0).inserted ? $0 : nil }
        if let type = settings.type, field?.belongs(to: type) == false { field = nil }
        stated = [Mapping.Line(column: column.name, meaning: field.map(Mapping.Meaning.field))]
        remark = field == nil ? describe(seen) : documented == nil ? "Guessed from its name" : ""
      }
      for var line in stated {
        line.file = file
        lines.append((line, remark))
      }
    }
    return lines
  }

  /// By the index of their column.
  private static func firstValues(_ reader: RecordReader) throws -> [Int: [String]] {
    var values: [Int: [String]] = [:]
    try reader.eachRecord { record in
      for cell in (try? record.cells.get()) ?? [] {
        let seen = values[cell.column.index] ?? []
        guard seen.count <= shownValueCount, !seen.contains(cell.value) else { continue }
        values[cell.column.index] = seen + [cell.value]
      }
    }
    return values
  }

  /// Many values may be addresses or password hashes, which a file for version control must not have.
  private static func describe(_ values: [String]) -> String {
    guard values.count <= shownValueCount, values.allSatisfy({ $0.count <= 30 }) else { return "Many or long values" }
    return "Values: " + values.map { $0.isEmpty ? "NULL" : $0 }.joined(separator: " | ")
  }
}
