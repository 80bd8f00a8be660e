// Written by scripts/generate-messages. Change that script, not this file.

/// A key in `__transaction_state`.
public struct TransactionLogKey: GroupRecordKey {
  public static let type: Int16 = 0
  public static let versions = Versions(0...0, flexibleFrom: nil)

  public var transactionalId: String = ""

  public init() {}

  public mutating func code(_ c: inout Coder) throws(DecodeError) {
    try c.string(&transactionalId)
  }
}
