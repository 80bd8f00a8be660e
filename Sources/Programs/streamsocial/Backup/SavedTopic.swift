import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Records
import Settings

/// The first line of a saved topic. Then follow the records, as `consume` prints them, and a `Seal`.
struct SavedTopic {
  var name: String
  var partitions: Int32
  var replicationFactor: Int16
  var settings: [String: String]
  /// The values that the topic took from its cluster.
  var defaults: [String: String]
  /// The partitions that no longer had their first records. For `user-actions`, also those that lacked later ones. Nil
  /// if the file has no such list.
  var truncated: [Int32]?

  init(_ topic: TopicDescription, _ all: [TopicSetting]) {
    name = topic.name
    partitions = Int32(clamping: topic.partitions.count)
    // A partition that is being moved has more.
    replicationFactor = Int16(clamping: topic.partitions.map(\.replicas.count).min() ?? 1)
    (settings, defaults) = ([:], [:])
    // A mirror's mark and the throttles of a move describe the old topic's place in its cluster.
    for setting in all where !setting.name.hasSuffix("throttled.replicas") {
      if setting.name.hasPrefix("streamsocial."), !setting.isOwn || setting.name != TopicSettings.balance.name {
        continue
      }
      if setting.isOwn { settings[setting.name] = setting.value } else { defaults[setting.name] = setting.value }
    }
  }

  private init?(_ line: [UInt8]) {
    guard let json = try? JSON(parsing: String(decoding: line, as: UTF8.self)), let name = json["saved_topic"]?.string,
      let partitions = json["partitions"]?.integer, let factor = json["replication_factor"]?.integer,
      case .object(let own)? = json["settings"], case .object(let inherited)? = json["defaults"]
    else { return nil }
    self.name = name
    self.partitions = Int32(clamping: partitions)
    replicationFactor = Int16(clamping: factor)
    settings = Dictionary(own) { $1 }.compactMapValues(\.string)
    defaults = Dictionary(inherited) { $1 }.compactMapValues(\.string)
    truncated = json["truncated_partitions"]?.array?.compactMap(\.integer).map(Int32.init(clamping:))
  }

  var text: String {
    func object(_ values: [String: String]) -> JSON {
      .object(values.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) })
    }
    let json: JSON = [
      "saved_topic": .string(name), "partitions": .integer(Int(partitions)),
      "replication_factor": .integer(Int(replicationFactor)), "settings": object(settings),
      "defaults": object(defaults), "truncated_partitions": .array((truncated ?? []).map { .integer(Int($0)) }),
    ]
    return json.text()
  }

  /// The last line: a checksum of all other lines without their ends. It reveals a file that was cut or changed.
  struct Seal {
    private var checksum: UInt32 = 0

    mutating func add(_ line: [UInt8]) {
      checksum = line.withUnsafeBytes { [checksum] in CRC32C.checksum($0, continuing: checksum) }
    }

    var text: String { "\(Self.start): \(checksum)}" }
    fileprivate static let start = "{\"crc32c\""
  }

  /// The most bytes of a line that is not a record.
  private static let longestOtherLine = 4 << 20

  /// Passes the file's records to `each`. Throws at the latest at its end, unless the file is whole.
  static func read(_ path: String, _ each: ([RecordFields]) async throws -> Void) async throws -> SavedTopic {
    func damage(_ reason: String) -> ClusterError { ClusterError(.notPossible, "\(path) \(reason)") }
    let source = try InputSource(path)
    var topic: SavedTopic?
    var (seal, isSealed, number) = (Seal(), false, 0)
    var (lines, pending) = (WholeLines(), PendingRecords())
    let foreign = damage("was not written by `topics save`. For the output of `consume`, use `produce`")
    while case let chunk = try await source.chunk(), !chunk.isEmpty {
      var records: [RecordFields] = []
      for var line in lines.add(chunk) {
        if line.last == 0x0D { line.removeLast() }
        number += 1
        isSealed = line.starts(with: Seal.start.utf8) && line.elementsEqual(seal.text.utf8)
        seal.add(line)
        if topic == nil {
          topic = SavedTopic(line)
          if topic == nil { throw foreign }
        } else if !isSealed {
          guard let record = try? RecordJSON.record(line) else {
            throw damage("is damaged in line \(number), or before it. Use another copy")
          }
          records.append(record)
        }
      }
      // A record has no such limit, because it may have been compressed in its topic.
      if lines.rest.count > longestOtherLine, topic == nil || !lines.rest.starts(with: "{\"topic\"".utf8) {
        throw topic == nil ? foreign : damage("is damaged in line \(number + 1). Use another copy")
      }
      pending.add(records, inputBytes: chunk.count)
      if pending.isFull { try await each(pending.take()) }
    }
    guard let topic, isSealed, lines.rest.isEmpty else {
      throw damage("is incomplete: it does not end with its checksum. Use another copy")
    }
    try await each(pending.take())
    return topic
  }
}
