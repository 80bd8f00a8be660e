import KafkaVectors
import Metadata
import NodeConfiguration
import Primitives
import Quorum
import Records
import Settings
import Wire

@testable import Broker

extension HostileTarget {
  private static func storedRecords() throws -> [[UInt8]] {
    try VectorFiles.names("metadata-records").flatMap { file in
      try VectorFiles.rows("metadata-records/\(file)").compactMap { row in
        (row["storedHex"] as? String).map(VectorFiles.bytes(hex:))
      }
    }
  }

  /// Records of `__cluster_metadata`, applied to an image. Each begins with a 16-bit length.
  static let metadataRecords = HostileTarget(
    name: "metadata-records", names: Cluster.names, ids: Cluster.ids,
    seeds: {
      try storedRecords().map { record in
        let body = Seed(record) { _ = try MetadataRecord.decode($0) }
        return Seed(fields: [Mutator.bigEndian(UInt16(truncatingIfNeeded: record.count))] + body.fields)
      }
    },
    read: { bytes in
      var image = Cluster.controller.workingImage ?? MetadataImage()
      var rest = bytes[...]
      while rest.count > 2 {
        let size = min(rest.count - 2, Int(rest[rest.startIndex]) << 8 | Int(rest[rest.startIndex + 1]))
        let value = Array(rest.dropFirst(2).prefix(size))
        rest = rest.dropFirst(2 + size)
        guard let record = try? MetadataRecord.decode(value) else { continue }
        _ = record.encoded()
        try? image.apply(record, at: Offset(5))
      }
      for record in image.records() { _ = record.encoded() }
    })

  /// The file of a metadata snapshot.
  static let metadataSnapshot = HostileTarget(
    name: "metadata-snapshot",
    seeds: {
      let records = try storedRecords().compactMap { try? MetadataRecord.decode($0) }
      return try [0, 1, 20].map { count in
        let bytes = try MetadataSnapshot.encode(Array(records.prefix(count)), now: 1_700_000_000_000)
        return Seed(bytes, startingAt: [8, 12, 16, 17, 21, 23, 27, 35, 43, 51, 53, 57, 61])
      }
    },
    read: { bytes in
      _ = try? MetadataSnapshot.decode(bytes)
      var mutator = BatchMutator(random: RandomSource(seed: UInt64(bytes.count)))
      _ = try? MetadataSnapshot.decode(mutator.mutate(bytes))
    })

  /// `server.properties`.
  static let settings = HostileTarget(
    name: "settings", names: ["9223372036854775807", "-9223372036854775808", "99999999999999999999", "true", "="],
    seeds: {
      let required = """
        node.id=1
        process.roles=broker,controller
        listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2
        controller.quorum.voters=1@127.0.0.1:2
        log.dirs=/data

        """
      return BrokerSettings.table.all.map { setting in
        Seed(fields: [Array((required + setting.name + "=").utf8), Array((setting.standard ?? "1").utf8), [10]])
      }
    },
    read: { bytes in
      let text = String(decoding: bytes, as: UTF8.self)
      guard let configuration = try? BrokerConfiguration(parsing: text, file: "x") else { return }
      for setting in BrokerSettings.table.all { _ = configuration.span(setting) }
    })
}
