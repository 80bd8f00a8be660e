/// A statement with its parameters in PostgreSQL's binary form. The statement must name their types: `$1::bigint`.
public struct PostgresQuery: Sendable {
  public var sql: String
  public var parameters: [[UInt8]]

  public init(_ sql: String, _ parameters: [[UInt8]] = []) {
    self.sql = sql
    self.parameters = parameters
  }
}

/// The types of parameters, with their numbers in PostgreSQL's catalogue.
public enum PostgresType: Int32, Sendable, CaseIterable {
  case bytea = 17
  case bigint = 20
  case text = 25
  case uuid = 2950

  public var name: String {
    switch self {
    case .bytea: "bytea"
    case .bigint: "bigint"
    case .text: "text"
    case .uuid: "uuid"
    }
  }
}

/// An array parameter. One statement with arrays costs the server far less than one for each element.
public struct PostgresArray: Sendable {
  /// The parameter.
  public private(set) var bytes: [UInt8] = []
  private var count: Int32 = 0
  private static let countPlace = 12

  public init(of type: PostgresType) {
    // Dimensions, whether nulls may occur, the elements' type, their number, and the first index.
    for word: Int32 in [1, 1, type.rawValue, 0, 1] { append(word: word) }
  }

  public init(_ numbers: some Sequence<Int64>) {
    self.init(of: .bigint)
    for number in numbers { withUnsafeBytes(of: number.bigEndian) { append($0) } }
  }

  public init(of type: PostgresType, _ elements: some Sequence<[UInt8]>) {
    self.init(of: type)
    for element in elements { element.withUnsafeBytes { append($0) } }
  }

  /// Nil stands for null.
  public mutating func append(_ element: UnsafeRawBufferPointer?) {
    append(word: element.map { Int32(clamping: $0.count) } ?? -1)
    if let element { bytes.append(contentsOf: element) }
    count += 1
    let count = count.bigEndian
    bytes.withUnsafeMutableBytes { $0.storeBytes(of: count, toByteOffset: Self.countPlace, as: Int32.self) }
  }

  private mutating func append(word: Int32) { withUnsafeBytes(of: word.bigEndian) { bytes.append(contentsOf: $0) } }
}

extension Int64 {
  /// As a parameter of the type `bigint`.
  public var parameter: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}

extension String {
  /// As a parameter of the type `text`.
  public var parameter: [UInt8] { Array(utf8) }
}
