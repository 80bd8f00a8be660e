/// What an import has learned from reading all its files, before it writes anything.
public struct ImportPlan: Sendable {
  public struct File: Sendable {
    public var name: String
    /// `json`, or the name of a dialect.
    public var format: String
    public var rows: [(type: String, count: Int)]
    /// `use` is nil for a column that is not imported.
    public var columns: [(name: String, use: String?)]
  }

  /// Something that the user must explain before anything is stored.
  public struct Question: Sendable {
    public var file: String
    public var text: String
    /// None if the file itself must be corrected.
    public var answers: [Answer] = []
    /// The column that it is about.
    var column: String?

    static func brokenProtection(in file: String, line: Int, _ reason: String) -> Question {
      Question(
        file: file, text: "line \(line) may be a block or a deletion, so it must be corrected or removed: \(reason)")
    }
  }

  public struct Answer: Sendable {
    public var option: String
    /// Empty for a flag.
    public var value: String
    public var meaning: String

    static func allowPartial(if meaning: String) -> Answer {
      Answer(option: "allow-partial", value: "", meaning: meaning)
    }
  }

  public var files: [File] = []
  public var emptyFiles: [String] = []
  public var questions: [Question] = []
  /// What people should know about how the files are read.
  public var notes: [String] = []
  /// The number of accounts that stay locked or suspended only because `allowsPublishing` is not set.
  package var keptHidden = 0
  package var meanings = ColumnMeanings()
}
