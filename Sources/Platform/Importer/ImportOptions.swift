import Social

/// What the user has said about the files of an import.
public struct ImportOptions: Sendable {
  /// A choice for all files, and others for single ones.
  public struct ByFile<Value: Sendable>: Sendable {
    public var all: Value?
    public var single: [String: Value] = [:]

    public init() {}

    public subscript(file: String) -> Value? { single[file] ?? all }
  }

  /// The values of a column that mean public. `NULL` is a missing value, and `*` is every other.
  struct PublicValues: Sendable {
    var column: String
    /// Nil for rows of all types.
    var type: EventType?
    var values: [String]

    func contains(_ text: String) -> Bool {
      if values.contains(text) { return true }
      if Vocabulary.isEmpty(text) { return values.contains("NULL") }
      // Exports spell truth in many ways.
      if Vocabulary.isFalse(text) { return values.contains(where: Vocabulary.isFalse) }
      return values.contains("*") || Vocabulary.isTrue(text) && values.contains(where: Vocabulary.isTrue)
    }
  }

  /// The type of rows that name none. Otherwise the file's name says it.
  public var types = ByFile<EventType>()
  public var dialects = ByFile<Dialect>()
  public var headers = ByFile<[String]>()
  public var names = ColumnNames()
  public var dateOrder: DateOrder?
  /// The zone of times that name none.
  public var zone = "UTC"
  /// Whether the ledger stays as it is.
  public var isDryRun = false
  /// Unix milliseconds. Later times are rejected.
  public var now: Int64
  /// Whether the files are known to be only a part of the export, so that a missing row hides nothing.
  package var allowsPartial = false
  /// Whether the user has stated that accounts are public, unless the files mark them.
  package var isAllPublic = false
  /// Whether the files may delete posts and accounts that an earlier import has published.
  package var allowsDeletions = false
  /// Whether the files may unlock or unsuspend an account that an earlier import has hidden.
  package var allowsPublishing = false
  /// Whether the files may delete, edit and accept followers although a newer export may have been imported.
  package var allowsOutdated = false
  /// Whether an imported follower of a private account is removed if the files no longer have the follow.
  package var removesMissingFollowers = false
  /// Whether the app has lifted the blocks of earlier imports that the files no longer have.
  package var allowsMissingBlocks = false
  /// Whether the app's users may share their ids with simulated users.
  package var allowsSimulatedUsers = false
  package var platform = PlatformState()
  package var meanings = ColumnMeanings()
  private(set) var publicValues: [PublicValues] = []

  public init(now: Int64) { self.now = now }

  /// Of the rows with this column, takes only those with one of these values. `like:score` means only rows of likes.
  public mutating func takeOnly(_ values: [String], of column: String) {
    let parts = column.split(separator: ":", maxSplits: 1).map(String.init)
    let type = parts.count == 2 ? Self.type(named: parts[0]) : nil
    let name = ColumnNames.plain(type == nil ? column : parts[1])
    if let index = publicValues.firstIndex(where: { $0.column == name && $0.type == type }) {
      publicValues[index].values += values
    } else {
      publicValues.append(PublicValues(column: name, type: type, values: values))
    }
  }

  /// Our type for a name such as `users` or `reply`. Nil if there is none.
  public static func type(named name: String) -> EventType? { Draft.type(named: name) }
}
