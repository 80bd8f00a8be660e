import ClusterHost
import CommandLineTool
import KafkaClient
import Primitives

/// Which partitions `groups seek` moves, and where to.
struct SeekRequest {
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

  private enum Target {
    case place(OffsetRange.Place)
    case shift(Int64)
    case offsets([TopicPartition: Int64])
  }

  /// Without partitions, the whole topic.
  private typealias Choice = (topic: String, partitions: [Int32])

  private let target: Target
  /// Nil for the partitions in which the group has offsets.
  private let choices: [Choice]?

  init(_ arguments: Arguments) throws {
    guard [arguments.has(Self.to), arguments.has(Self.shiftBy), arguments.has(Self.fromFile)].count(where: { $0 }) == 1
    else { throw UsageError("give exactly one of --to, --shift-by and --from-file", path: arguments.path) }
    if arguments.has(Self.fromFile) {
      guard !arguments.has(Self.topics) else {
        throw UsageError("--from-file names the partitions; omit --topics", path: arguments.path)
      }
      let offsets = try OffsetsFile.read(arguments[Self.fromFile])
      target = .offsets(offsets)
      choices = Dictionary(grouping: offsets.keys, by: \.topic).map { ($0.key, $0.value.map(\.partition.rawValue)) }
      return
    }
    choices = try arguments.has(Self.topics) ? Self.choices(arguments) : nil
    if arguments.has(Self.shiftBy) {
      target = .shift(Int64(arguments[Self.shiftBy]))
    } else if let range = OffsetRange(arguments[Self.to], now: WallClock.milliseconds), range.to == nil {
      target = .place(range.from)
    } else {
      throw UsageError("--to must be start, end, N, +N, -N or @TIME; got “\(arguments[Self.to])”", path: arguments.path)
    }
  }

  /// In `orders:3,4,posts`, the numbers after a colon are partitions.
  private static func choices(_ arguments: Arguments) throws(UsageError) -> [Choice] {
    var choices: [Choice] = []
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

  /// Whether it can create a group, because it depends on none of the group's offsets.
  var isSelfContained: Bool { choices != nil && !isShift }

  var isShift: Bool { if case .shift = target { true } else { false } }

  /// The partitions that were named, in order. Nil if none were.
  func partitions(_ admin: Admin, _ arguments: Arguments) async throws -> [TopicPartition]? {
    guard let choices else { return nil }
    var result: Set<TopicPartition> = []
    for (name, chosen) in choices {
      let all: [Int32]
      do throws(BrokerError) { all = try await admin.topics(named: [name]).first?.partitions.map(\.id) ?? [] } catch {
        throw await SharedOptions.explained(error, topic: name, arguments)
      }
      if let absent = Set(chosen).subtracting(all).min() {
        throw ClusterError(
          .notPossible, "topic \(name) has no partition \(absent), only 0 to \(all.count - 1); nothing was changed")
      }
      result.formUnion((chosen.isEmpty ? all : chosen).map { TopicPartition(name, PartitionID($0)) })
    }
    return result.sorted()
  }

  /// The new offsets, each within its log. `before` has the committed ones.
  func offsets(
    of places: [TopicPartition], before: [TopicPartition: Int64], _ admin: Admin
  ) async throws -> [(partition: TopicPartition, offset: Int64)] {
    if isShift, let place = places.first(where: { before[$0] == nil }) {
      throw ClusterError(
        .notPossible, "the group has no offset in \(place) to shift; name other partitions with --topics, or use --to")
    }
    let starts = try await admin.offsets(of: places, at: .earliest)
    let ends = try await admin.offsets(of: places, at: .latest)
    var times: [TopicPartition: Int64] = [:]
    if case .place(.time(let time)) = target { times = try await admin.offsets(of: places, at: .time(time)) }
    return try places.map { place in
      let unknown = BrokerError.refused(
        code: .leaderNotAvailable,
        message: "the offsets of \(place) are unknown, because its leader does not answer; nothing was changed")
      guard let start = starts[place], let end = ends[place] else { throw unknown }
      let wanted: Int64? =
        switch target {
        case .place(.start): start
        case .place(.end): end
        case .place(.offset(let offset)): offset
        case .place(.afterStart(let count)): start.adding(clamping: count)
        case .place(.beforeEnd(let count)): end.subtracting(clamping: count)
        case .place(.time): times[place]
        case .shift(let count): before[place]?.adding(clamping: count)
        case .offsets(let offsets): offsets[place]
        }
      guard let wanted else { throw unknown }
      return (place, min(max(wanted, start), end))
    }
  }
}
