import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Monitor

/// `streamsocial transactions abort`: ends a transaction that holds readers back.
enum TransactionAbort {
  static let topic = Option.text("topic", short: "t", "TOPIC", kind: .topic, help: "The topic of a hanging transaction")
  static let partition = Option.integer(
    "partition", short: "p", in: 0...Int(Int32.max), default: 0, showsDefault: false, help: "Its partition")

  static let command: Command = Command(
    "abort", summary: "Abort a transaction that blocks read_committed consumers",
    discussion: """
      With an id, the coordinator aborts the ongoing transaction in all partitions. The producer is fenced, and must
      be restarted. With --topic and --partition, it aborts only hanging transactions, which no coordinator knows.
      Consumers with read_committed never see the aborted records.
      """,
    positionals: [Positional("ID", help: "The transactional id", optional: true, aliases: ["--transactional-id"])],
    options: [topic.spec, partition.spec] + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial transactions abort billing-1", "the ongoing transaction of this id"),
      Example(
        "streamsocial transactions abort --topic posts --partition 2", "the hanging transactions of this partition"),
    ]
  ) { arguments in
    let id = arguments.positionals.first
    guard arguments.has(topic) == (id == nil), arguments.has(partition) == (id == nil) else {
      throw UsageError("name either a transactional id, or both --topic and --partition", path: arguments.path)
    }
    let admin = try await SharedOptions.connect(arguments)
    let aborted =
      if let id { [try await abort(id, admin, arguments)] } else { try await abortHanging(admin, arguments) }
    Terminal.print(
      arguments[SharedOptions.output] == "json"
        ? JSON.object([("aborted", .array(aborted.map(\.json)))]).text() : aborted.map(\.text).joined(separator: "\n"))
    return .success
  }

  private typealias Aborted = (text: String, json: JSON)

  private static func abort(_ id: String, _ admin: Admin, _ arguments: Arguments) async throws -> Aborted {
    let before = try await TransactionsCommand.described(id, admin, arguments)
    guard before.isOngoing, try await admin.abortTransaction(id, timeout: SharedOptions.patience(arguments)) else {
      let status = SharedOptions.place(arguments).command("status")
      let why =
        before.isOpen && !before.isOngoing
        ? "its result is decided (\(before.state)), and waits for its partitions. To see whether they work: \(status)"
        : "it has no ongoing transaction"
      throw ClusterError(.notPossible, "nothing of \(id) was aborted: \(why)")
    }
    return ("aborted the transaction of \(id); its producer must be started again", TransactionText.json(before))
  }

  private static func abortHanging(_ admin: Admin, _ arguments: Arguments) async throws -> [Aborted] {
    let timeout = SharedOptions.patience(arguments)
    let name = arguments[topic]
    let place = TopicPartition(name, PartitionID(Int32(arguments[partition])))
    let count = try await SharedOptions.explaining(name, arguments) { () throws(BrokerError) in
      try await admin.topics(named: [name], timeout: timeout).first?.partitions.count ?? 0
    }
    guard arguments[partition] < count else {
      throw ClusterError(.notPossible, "\(name) has no partition \(place.partition), only \(count), numbered from 0")
    }
    let open = try await admin.settledTransactions(in: place, timeout: timeout)
    let hanging = open.filter { $0.owner == .nobody }
    guard !hanging.isEmpty else {
      let why = whyNothingHangs(open.first?.owner, SharedOptions.place(arguments))
      throw ClusterError(.notPossible, "nothing in \(place) was aborted: \(why)")
    }
    for transaction in hanging { try await admin.abortHangingTransaction(transaction, timeout: timeout) }
    return hanging.map {
      (
        "aborted the transaction of producer \($0.producerID) at offset \($0.firstOffset) of \(place)",
        TransactionText.json($0)
      )
    }
  }

  /// `owner`: that of the partition's oldest transaction.
  private static func whyNothingHangs(_ owner: OpenTransaction.Owner?, _ place: ClusterPlace) -> String {
    switch owner {
    case nil, .nobody: "no transaction is open there"
    case .coordinator(let known):
      "its oldest transaction belongs to \(known.id), and must end in all its partitions together: "
        + place.command(AbortCommand.words(for: known.id))
    case .unknown:
      "a coordinator may know its transaction. All coordinators must answer, and you need permission to describe all "
        + "transactional ids. To see which brokers answer: \(place.command("status"))"
    }
  }
}
