import Administration
import CommandLineTool
import KafkaClient

/// The options that say which partitions `groups seek` moves, and where to.
enum SeekRequest {
  static let to = Option.text(
    "to", "WHERE", help: "start, end, N, +N (after the start), -N (before the end) or @TIME, as in consume --offset")
  static let shiftBy = Option.integer(
    "shift-by", in: -Int.max...Int.max, default: 0, showsDefault: false,
    help: "Move N offsets forward from the committed one, or back if N is negative")
  static let fromFile = Option.text(
    "from-file", "FILE", kind: .path, help: "The offsets that groups export or Kafka's --export has printed"
  ).alsoCalled("--to-file")
  static let topics = Option.text(
    "topics", "NAME[:N,…],…",
    help: "These topics, or these partitions of them (default: all partitions for which the group has offsets)"
  ).alsoCalled("--topic")
  static let options = [to.spec, shiftBy.spec, fromFile.spec, topics.spec]

  static func seek(_ arguments: Arguments) throws -> Seek {
    guard [arguments.has(to), arguments.has(shiftBy), arguments.has(fromFile)].count(where: { $0 }) == 1 else {
      throw UsageError("give exactly one of --to, --shift-by and --from-file", path: arguments.path)
    }
    let group = arguments.positionals[0]
    if arguments.has(fromFile) {
      guard !arguments.has(topics) else {
        throw UsageError("--from-file names the partitions; omit --topics", path: arguments.path)
      }
      let offsets = try OffsetsFile.read(arguments[fromFile])
      let byTopic = Dictionary(grouping: offsets.keys, by: \.topic)
      let choices: [Seek.Choice] = byTopic.map { ($0.key, $0.value.map(\.partition.rawValue)) }
      return Seek(group: group, .named(choices), to: .offsets(offsets))
    }
    let scope: Seek.Scope = arguments.has(topics) ? .named(try choices(arguments)) : .committed(topic: nil)
    if arguments.has(shiftBy) { return Seek(group: group, scope, to: .shift(Int64(arguments[shiftBy]))) }
    guard let range = OffsetRange(arguments[to], now: WallClock.milliseconds), range.to == nil else {
      throw UsageError("--to must be start, end, N, +N, -N or @TIME; got “\(arguments[to])”", path: arguments.path)
    }
    return Seek(group: group, scope, to: .place(range.from))
  }

  /// In `orders:3,4,posts`, the numbers after a colon are partitions.
  private static func choices(_ arguments: Arguments) throws(UsageError) -> [Seek.Choice] {
    var choices: [Seek.Choice] = []
    for item in arguments[topics].split(separator: ",") {
      let parts = item.split(separator: ":", omittingEmptySubsequences: false)
      if let partition = Int32(item), choices.last?.partitions.isEmpty == false {
        choices[choices.count - 1].partitions.append(partition)
      } else if parts.count == 1 {
        choices.append((String(item), []))
      } else if parts.count == 2, !parts[0].isEmpty, let partition = Int32(parts[1]) {
        choices.append((String(parts[0]), [partition]))
      } else {
        throw UsageError("--topics must look like posts or orders:3,4; got “\(item)”", path: arguments.path)
      }
    }
    return choices
  }
}
