import ClusterHost
import CommandLineTool
import KafkaClient
import Primitives

/// A group's offsets in the format of `kafka-consumer-groups.sh --export` and `--from-file`: a line
/// `topic,partition,offset` for each partition.
enum OffsetsFile {
  static let export: Command = Command(
    "export", summary: "Print a group's offsets, for groups seek --from-file",
    discussion: "Each line is topic,partition,offset. kafka-consumer-groups.sh --from-file reads them too.",
    positionals: [ConsumerGroups.group], options: SharedOptions.connection,
    examples: [Example("streamsocial groups export readers", "redirect it to a file before you reset the offsets")]
  ) { arguments in
    let name = arguments.positionals[0]
    let admin = try await SharedOptions.connect(arguments)
    let group: GroupDescription
    do throws(BrokerError) { group = try await admin.group(name, timeout: SharedOptions.patience(arguments)) } catch {
      throw await ConsumerGroups.explained(error, group: name, admin, arguments)
    }
    guard !group.positions.isEmpty else { throw ClusterError(.notPossible, "group \(name) has no offsets") }
    for position in group.positions { Terminal.print("\(position.topic),\(position.partition),\(position.committed)") }
    return .success
  }

  static func read(_ path: String) throws(ClusterError) -> [TopicPartition: Int64] {
    guard let text = SmallFile.text(of: path) else { throw ClusterError(.notPossible, "cannot read \(path)") }
    var offsets: [TopicPartition: Int64] = [:]
    for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      if line.allSatisfy(\.isWhitespace) { continue }
      let location = "\(path), line \(index + 1)"
      // Kafka's tool quotes long names. No name has a comma, a quote or a space.
      guard let row = line.wholeMatch(of: /\s*"?([^\s",]+)"?\s*,\s*(\d+)\s*,\s*(\d+)\s*/),
        let partition = Int32(row.2), let offset = Int64(row.3)
      else { throw ClusterError(.notPossible, "\(location): expected topic,partition,offset, such as orders,3,5160") }
      let place = TopicPartition(String(row.1), PartitionID(partition))
      guard offsets.updateValue(offset, forKey: place) == nil else {
        throw ClusterError(.notPossible, "\(location): \(place) is listed twice; keep one of its lines")
      }
    }
    guard !offsets.isEmpty else { throw ClusterError(.notPossible, "\(path) has no offsets") }
    return offsets
  }
}
