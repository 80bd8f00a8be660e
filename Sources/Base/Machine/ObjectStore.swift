/// A bucket, such as one of S3. Keys are relative to the bucket's address. An object is replaced whole or not at all.
///
/// A write that has failed may still take effect, even much later.
public protocol ObjectStore: AnyObject, Sendable {
  /// Blocks until there is an answer. For tools; a loop must use `send`.
  func perform(_ request: ObjectRequest) -> Result<ObjectAnswer, ObjectFailure>
  /// Calls `done` once, later and on any thread.
  func send(_ request: ObjectRequest, _ done: @escaping @Sendable (Result<ObjectAnswer, ObjectFailure>) -> Void)
  /// Whether the store's answers show that it keeps replaced and deleted objects as old versions.
  var keepsVersions: Bool { get }
}

extension ObjectStore {
  public var keepsVersions: Bool { false }
}

public enum ObjectRequest: Sendable {
  /// What a write requires of the object that it replaces.
  public enum Condition: Equatable, Sendable {
    case always
    /// It has this tag. Nil means that there is none.
    case replaces(String?)
  }

  case get(String, range: Range<Int>? = nil)
  /// Asks only for the tag.
  case head(String)
  case put(String, [UInt8], Condition = .always)
  /// Succeeds also if there is no such object.
  case delete(String)
  /// All objects whose keys begin with the prefix.
  case list(String)
  /// The different beginnings of keys that consist of the prefix, a name and a slash.
  case folders(String)
}

public struct ObjectAnswer: Sendable {
  public var bytes: [UInt8]
  /// It changes with the object's content (S3's ETag).
  public var tag: String
  /// The result of a listing, without the prefix. Folders have neither their slash nor a tag.
  public var entries: [(name: String, tag: String)]

  public init(bytes: [UInt8] = [], tag: String = "", entries: [(name: String, tag: String)] = []) {
    (self.bytes, self.tag, self.entries) = (bytes, tag, entries)
  }
}

public struct ObjectFailure: Error, Equatable, Sendable, CustomStringConvertible {
  public enum Kind: Sendable {
    case missing
    /// The object is not what was written.
    case damaged
    /// The condition of a write does not hold, or another write came in between.
    case conflict
    /// The store is away, slow or full, or it refuses the request.
    case unavailable
  }

  public let kind: Kind
  /// What is wrong, for an operator. It has no secrets.
  public let description: String
  /// Whether the store is unavailable until somebody changes something, so that waiting alone does not help.
  public private(set) var isRefusal = false

  public init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }

  public init(refusal description: String) {
    self.init(.unavailable, description)
    isRefusal = true
  }

  /// Whether the object itself is at fault, so that another attempt would fail, too.
  public var isLasting: Bool { kind == .missing || kind == .damaged }
}
