/// The history of transfers between accounts. Each transfer is one transaction with two entries: a debit and a credit.
///
/// It compares what the tellers were told with the entries that a reader of committed records finds.
public struct Ledger: Sendable {
  public struct Transfer: Sendable, Equatable {
    public var from: Int
    public var to: Int
    public var amount: Int

    public init(from: Int, to: Int, amount: Int) {
      self.from = from
      self.to = to
      self.amount = amount
    }
  }

  /// What the teller was told.
  public enum Outcome: Sendable {
    case committed, aborted
    /// The transfer may have happened, but only as a whole.
    case unknown
  }

  public struct Findings: Sendable, Equatable {
    public var committed = 0
    public var aborted = 0
    public var unknown = 0
    /// Committed transfers without entries.
    public var lost = 0
    /// Transfers with only one of their entries.
    public var partial = 0
    /// Transfers with an entry that was read twice.
    public var duplicated = 0
    /// Aborted transfers with entries.
    public var abortedButRead = 0
    /// Entries that belong to no transfer.
    public var corrupted = 0
    /// Accounts that a transfer or an entry names.
    public var accounts = 0
    /// Those whose entries do not add up to their transfers.
    public var wrongBalances = 0
    /// The sum of all entries. Transfers only move amounts, so it must be 0.
    public var total = 0

    public init() {}

    public var isRight: Bool {
      [lost, partial, duplicated, abortedButRead, corrupted, wrongBalances, total].allSatisfy { $0 == 0 }
    }
  }

  private var transfers: [Int: (transfer: Transfer, outcome: Outcome, debits: Int, credits: Int)] = [:]
  private var balances: [Int: Int] = [:]
  private var corrupted = 0

  public init() {}

  /// Record all transfers before their entries.
  public mutating func record(_ transfer: Transfer, number: Int, _ outcome: Outcome) {
    transfers[number] = (transfer, outcome, 0, 0)
  }

  /// An entry that a reader has found. `change` is negative for a debit.
  public mutating func read(transfer number: Int, account: Int, change: Int) {
    balances[account, default: 0] &+= change
    guard let transfer = transfers[number]?.transfer else {
      corrupted += 1
      return
    }
    switch (account, change) {
    case (transfer.from, -transfer.amount): transfers[number]?.debits += 1
    case (transfer.to, transfer.amount): transfers[number]?.credits += 1
    default: corrupted += 1
    }
  }

  public func check() -> Findings {
    var found = Findings()
    var expected: [Int: Int] = [:]
    for (transfer, outcome, debits, credits) in transfers.values {
      let wasRead = debits + credits > 0
      switch outcome {
      case .committed:
        found.committed += 1
        if !wasRead { found.lost += 1 }
      case .aborted:
        found.aborted += 1
        if wasRead { found.abortedButRead += 1 }
      case .unknown: found.unknown += 1
      }
      if wasRead, min(debits, credits) == 0 { found.partial += 1 }
      if max(debits, credits) > 1 { found.duplicated += 1 }
      guard outcome == .committed || outcome == .unknown && wasRead else { continue }
      expected[transfer.from, default: 0] -= transfer.amount
      expected[transfer.to, default: 0] += transfer.amount
    }
    let accounts = Set(expected.keys).union(balances.keys)
    found.corrupted = corrupted
    found.accounts = accounts.count
    found.wrongBalances = accounts.count { expected[$0] ?? 0 != balances[$0] ?? 0 }
    found.total = balances.values.reduce(0, &+)
    return found
  }
}
