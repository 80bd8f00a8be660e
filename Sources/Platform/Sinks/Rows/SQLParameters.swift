import Database
import Social

/// The parameters of a statement in either store. They start at 1.
///
/// An event's id is 16 bytes, which have the same order as the ids. A post has its author before them: 8 bytes of a
/// number, or the byte 0xff and a name.
package protocol SQLParameters: AnyObject {
  func bind(_ parameter: Int32, _ value: Int64)
  func bind(_ parameter: Int32, _ value: String)
  func bind(_ parameter: Int32, _ bytes: UnsafeRawBufferPointer)
  func bind(_ parameter: Int32, _ user: UserID)
  func bindNull(_ parameter: Int32)
}

/// A statement that changes rows. SQLite runs it at once. PostgreSQL collects the parameters of many runs.
package protocol RowWrite: SQLParameters {
  func run() throws(DatabaseError)
}

extension SQLParameters {
  package func bind(_ parameter: Int32, _ id: EventID) {
    withUnsafeBytes(of: (id.bits.high.bigEndian, id.bits.low.bigEndian)) { bind(parameter, $0) }
  }

  package func bind(_ parameter: Int32, _ post: PostID) {
    post.author.withStoredBytes(followedBy: post.id) { bind(parameter, $0) }
  }

  /// Sets the first two parameters: the post's author and id.
  package func bind(keyOf post: PostID) {
    bind(1, post.author)
    bind(2, post.id)
  }

  /// Sets the first three parameters: user, kind and target.
  package func bind(_ bond: Bond) {
    bind(1, bond.user)
    bind(2, bond.kind.rawValue)
    bind(3, bond.target)
  }

  /// Sets a row of `amend`.
  package func bind(_ post: PostID, _ amendment: Amendment) {
    bind(keyOf: post)
    bind(3, amendment.stamp)
    bind(4, optional: amendment.text)
    bind(5, optional: amendment.attachments)
  }

  /// Sets a row of `aside`. `number` counts the records of the partition that were quarantined before.
  package func bind(aside record: LogRecord, _ reason: String, number: Int64) {
    // Other records must not evict the evidence of misplaced events.
    let firstSlot: Int64 = reason.hasPrefix(AsideKind.misplacedPrefix) ? CommonLimits.asideCount : 0
    bind(1, firstSlot + number % CommonLimits.asideCount)
    bind(2, record.offset)
    bind(3, reason)
    record.value.prefix(CommonLimits.asideBytes).withUnsafeBytes { bind(4, $0) }
  }

  package func bind(_ parameter: Int32, _ target: Bond.Target) {
    switch target {
    case .post(let post): bind(parameter, post)
    case .user(let user): bind(parameter, user)
    }
  }

  package func bind(_ parameter: Int32, optional post: PostID?) {
    if let post { bind(parameter, post) } else { bindNull(parameter) }
  }

  package func bind(_ parameter: Int32, optional text: String?) {
    if let text { bind(parameter, text) } else { bindNull(parameter) }
  }

  package func bind(_ parameter: Int32, optional number: Int64?) {
    if let number { bind(parameter, number) } else { bindNull(parameter) }
  }

  package func bind(_ parameter: Int32, json: [UInt8]?) {
    bind(parameter, optional: json.map { String(decoding: $0, as: UTF8.self) })
  }
}

extension UserID {
  private static let nameSign: UInt8 = 0xff

  /// Nil if the bytes are not those of `withStoredBytes`.
  package init?(stored bytes: UnsafeRawBufferPointer) {
    if bytes.first == Self.nameSign {
      self.init(UnsafeRawBufferPointer(rebasing: bytes[1...]).assumingMemoryBound(to: UInt8.self))
    } else {
      guard bytes.count == 8 else { return nil }
      self.init(number: Int64(bigEndian: bytes.loadUnaligned(as: Int64.self)))
    }
  }

  /// The bytes have the same order as the users.
  package func withStoredBytes(followedBy id: EventID? = nil, _ body: (UnsafeRawBufferPointer) -> Void) {
    let count = isNumber ? 8 : name.utf8.count + 1
    withUnsafeTemporaryAllocation(byteCount: count + (id == nil ? 0 : 16), alignment: 1) { bytes in
      if isNumber {
        bytes.storeBytes(of: number.bigEndian, as: Int64.self)
      } else {
        bytes[0] = Self.nameSign
        UnsafeMutableRawBufferPointer(rebasing: bytes[1...]).copyBytes(from: name.utf8)
      }
      if let bits = id?.bits {
        bytes.storeBytes(of: (bits.high.bigEndian, bits.low.bigEndian), toByteOffset: count, as: (UInt64, UInt64).self)
      }
      body(UnsafeRawBufferPointer(bytes))
    }
  }
}
