import Wire

/// Real bytes, split into fields. So a mutation can change a whole number, length or text.
public struct Seed: Sendable {
  public var fields: [[UInt8]]
  /// Fields that are rarely changed, such as a frame's header or an array's count. Otherwise nothing after them would
  /// be read.
  var rarelyChanged: Set<Int> = []

  public var bytes: [UInt8] { fields.flatMap { $0 } }

  public init(fields: [[UInt8]]) { self.fields = fields }

  /// Splits `bytes` at `starts`, which may have any order.
  public init(_ bytes: [UInt8], startingAt starts: some Sequence<Int>) {
    let inner = Set(starts).filter { $0 > 0 && $0 < bytes.count }.sorted()
    fields = zip([0] + inner, inner + [bytes.count]).map { Array(bytes[$0..<$1]) }.filter { !$0.isEmpty }
  }

  /// Finds the fields with the decoder: for a truncated message, its error names the field where the bytes ended.
  ///
  /// - Parameter decode: throws for a prefix of the bytes. Only the first few hundred are tried.
  public init(_ bytes: [UInt8], decodedBy decode: (UnsafeRawBufferPointer) throws -> Void) {
    var starts: Set<Int> = []
    var counts: Set<Int> = []
    bytes.withUnsafeBytes { whole in
      for end in 0..<min(whole.count, 300) {
        do { try decode(UnsafeRawBufferPointer(rebasing: whole[..<end])) } catch let error as DecodeError {
          if let start = error.position { starts.insert(start) }
          if case .invalidLength(_, let start) = error { counts.insert(start) }
        } catch {}
      }
    }
    self.init(bytes, startingAt: starts)
    var start = 0
    for (index, field) in fields.enumerated() {
      // A text's length is part of its field. A count is a field of its own.
      if counts.contains(start), field.count <= 4 { rarelyChanged.insert(index) }
      start += field.count
    }
  }
}

extension DecodeError {
  /// The start of the field that could not be read.
  fileprivate var position: Int? {
    switch self {
    case .truncated(let at), .invalidLength(_, let at), .varintTooLong(let at), .invalidText(let at),
      .repeatedTag(_, let at), .tagSizeMismatch(_, let at), .unknownType(_, let at):
      at
    case .unsupportedVersion: nil
    }
  }
}
