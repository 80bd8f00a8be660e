import Primitives

/// Rules about one transaction each.
extension AlertRule {
  static func longTransaction(_ context: Context) -> [Finding]? {
    let at = context.model.at
    guard context.model.verdict.word != .unknown, let open = context.model.transactions else { return nil }
    return open.filter { $0.isTooLong(at: at, context.settings) }.map { transaction in
      .bad(
        transaction.subject, transaction.summary(at: at),
        "\(advice(transaction, at: at)): \(context.command(transaction.command))")
    }
  }

  private static func advice(_ transaction: TransactionView, at: Int64) -> String {
    if transaction.state == TransactionView.hanging {
      return "no coordinator knows it, so it never ends by itself; abort it"
    }
    guard let end = transaction.timesOutAt else {
      return "its coordinator or one of its partitions does not answer; see which brokers are missing"
    }
    let left = Phrase.time(Double(max(0, end.subtracting(clamping: at))))
    return "it times out in \(left); if its producer hangs or is gone, abort it now"
  }
}
