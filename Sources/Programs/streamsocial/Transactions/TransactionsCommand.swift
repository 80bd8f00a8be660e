import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Monitor

/// `streamsocial transactions …`: lists, describes and aborts transactions.
enum TransactionsCommand {
  static let command: Command = Command(
    "transactions", aliases: ["transaction", "txn"], summary: "List, describe and abort transactions",
    examples: [
      Example("streamsocial transactions list --open", "the transactions that block consumers"),
      Example("streamsocial transactions describe billing-1", "its state, age and partitions"),
      Example("streamsocial transactions abort billing-1", "aborts it, so that consumers continue"),
    ],
    subcommands: [list, describe, TransactionAbort.command])

  static let onlyOpen = Option.flag("open", help: "Only transactions that are open now")

  static let list: Command = Command(
    "list", aliases: ["ls"], summary: "List transactional ids and hanging transactions",
    discussion: "A transaction hangs if it is open in a partition, and no coordinator knows it. It has no id.",
    options: [onlyOpen.spec] + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial transactions list", "one line for each transactional id"),
      Example("streamsocial transactions list --open", "only those that block consumers"),
    ]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    let (timeout, place) = (SharedOptions.patience(arguments), SharedOptions.place(arguments))
    var isComplete = true
    let known = try await admin.transactions(timeout: timeout) {
      isComplete = false
      Terminal.printError("broker \($0) did not answer, so its transactions are missing in this list: \($1)")
    }.filter { $0.isOpen || !arguments[onlyOpen] }
    let partitions = try await admin.topics(timeout: timeout).flatMap { topic in
      topic.partitions.map { TopicPartition(topic.name, PartitionID($0.id)) }
    }
    let hanging = try await admin.openTransactions(in: partitions, timeout: timeout) {
      isComplete = false
      Terminal.printError("hanging transactions may be missing in this list: \($0)")
    }.filter { $0.owner == .nobody }
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(JSON.array(known.map { TransactionText.json($0) } + hanging.map(TransactionText.json)).text())
    } else if known.isEmpty, hanging.isEmpty {
      let none = arguments[onlyOpen] ? "No transaction is open." : "There are no transactional ids."
      if isComplete { Terminal.print(none) }
    } else {
      Terminal.print(TransactionText.table(known, hanging: hanging))
      let commands = Set(hanging.map(\.partition)).sorted().map { place.command(AbortCommand.words(for: $0)) }
      if !commands.isEmpty { Terminal.print("\nTo end those that hang:\n  \(commands.joined(separator: "\n  "))") }
    }
    return isComplete ? .success : .failure
  }

  static let describe: Command = Command(
    "describe", aliases: ["desc"], summary: "Show the state and the partitions of transactions",
    positionals: [Positional("ID", help: "The transactional ids", repeats: true, aliases: ["--transactional-id"])],
    options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial transactions describe billing-1", "its age, and the offsets at which consumers wait"),
      Example("streamsocial transactions describe billing-1 -o json", "the same as one JSON object"),
    ]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    for id in arguments.positionals {
      let transaction = try await described(id, admin, arguments)
      let open = try await admin.openTransactions(
        in: transaction.partitions, timeout: SharedOptions.patience(arguments)
      ) {
        Terminal.printError("some first offsets are unknown: \($0)")
      }
      var firstOffsets: [TopicPartition: Int64] = [:]
      for part in open where part.producerID == transaction.producerID {
        firstOffsets[part.partition] = part.firstOffset
      }
      if arguments[SharedOptions.output] == "json" {
        Terminal.print(TransactionText.json(transaction, firstOffsets: firstOffsets).text())
        continue
      }
      if id != arguments.positionals.first { Terminal.print("") }
      Terminal.print(TransactionText.text(transaction, firstOffsets: firstOffsets))
      if transaction.isOngoing {
        Terminal.print("\nTo end it:\n  \(SharedOptions.place(arguments).command(AbortCommand.words(for: id)))")
      }
    }
    return .success
  }

  /// For an unknown id, the error suggests a similar one.
  static func described(_ id: String, _ admin: Admin, _ arguments: Arguments) async throws -> TransactionDescription {
    let timeout = SharedOptions.patience(arguments)
    do throws(BrokerError) { return try await admin.transaction(id, timeout: timeout) } catch {
      guard case .refused(code: .transactionalIdNotFound, _) = error else { throw error }
      let ids = (try? await admin.transactions(timeout: timeout).map(\.id)) ?? []
      let advice =
        Suggestion.closest(to: id, among: ids).map { "Did you mean \($0)?" }
        ?? "To list all: \(SharedOptions.place(arguments).command("transactions list"))"
      throw ClusterError(.notPossible, "there is no transactional id “\(id)”. \(advice)")
    }
  }
}
