import KafkaVectors
import Primitives
import Records

extension HostileTarget {
  static func batchSeeds() throws -> [Seed] {
    try VectorFiles.rows("records/batches.ndjson").compactMap { row in
      guard let hex = row["hex"] as? String else { return nil }
      let bytes = VectorFiles.bytes(hex: hex)
      return Seed(bytes, startingAt: bytes.count > 61 ? [8, 12, 16, 17, 21, 23, 27, 35, 43, 51, 53, 57, 61] : [])
    }
  }

  /// Record batches, with all functions that read them.
  static let batches = HostileTarget(
    name: "batches", seeds: batchSeeds,
    read: { bytes in
      // The seed depends only on the input, so that the same input always has the same result.
      var mutator = BatchMutator(random: RandomSource(seed: UInt64(bytes.count) &+ UInt64(bytes.last ?? 0) &* 977))
      for batch in [bytes, mutator.mutate(bytes), mutator.mutate(bytes)] { readBatches(batch) }
    })

  private static func readBatches(_ bytes: [UInt8]) {
    bytes.withUnsafeBytes { buffer in
      var rules = RecordBatchRules(requiresKeys: bytes.count % 2 == 0, timestampBeforeMax: 1000, decodesRecords: true)
      for before in [0, 1000, Int64.max] {
        rules.timestampBeforeMax = before
        rules.decodesRecords.toggle()
        rules.requiresKeys.toggle()
        guard (try? RecordBatch.validate(buffer, rules: rules, now: 1_700_000_000_000)) != nil else { continue }
        _ = try? RecordBatch.recompressed(buffer, to: .lz4, rules: rules)
      }
      var batches = RecordBatchSequence(buffer)
      while let (header, batch) = try? batches.next() {
        _ = (header.lastOffset, header.nextOffset, header.lastSequence, header.codec)
        _ = try? EndTransactionMarker.read(batch: batch)
        guard var records = try? RecordIterator(batch: batch, maxDecompressedBytes: 1 << 20) else { continue }
        while let record = try? records.next() { _ = try? record.headers() }
      }
    }
  }
}
