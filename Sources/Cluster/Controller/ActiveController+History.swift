import Histories
import Metadata
import Primitives
import Settings
import Wire

/// What lets a cluster with a bucket tell itself from its copies. Any new controller may be the first one of a copy.
extension ActiveController {
  /// Adds a term to the cluster's `Lineage`.
  ///
  /// - Parameter earlierEnd: the offset after the last record of the earlier controllers.
  mutating func beginTerm(after earlierEnd: Offset, at now: Instant, into effects: inout [ControllerEffect]) {
    var lineage = Lineage(image.configs[.clusterDefault])
    // A cluster that does without its bucket may get it back.
    guard configuration.hasBucket || !lineage.isEmpty else { return }
    var draw = random.stream("term")
    // A single copied node that has followed a controller since belongs to the original.
    let isOfCopy = configuration.copiedEnd.map { earlierEnd <= $0 } ?? false
    // The end of a catalog of release 0.4 also counts the quorum's own records.
    lineage.beginTerm(draw.next(), at: lineage.isEmpty ? nextOffset : earlierEnd, isOfCopy: isOfCopy)
    var records = [MetadataImage.config(.clusterDefault, Setting.streamsocialRemoteHistory.name, lineage.text)]
    var mayBeCopy = earlierEnd > .zero
    if flaw("a copy gives out producer ids again") { mayBeCopy = false }
    if mayBeCopy { records.append(skipProducerIDs(using: &draw)) }
    append(records, at: now, into: &effects)
  }

  /// The record that leaves out a random number of ids. Another history may have given out the next ones, and a new
  /// producer with such an id could have its batches dropped as duplicates.
  private func skipProducerIDs(using draw: inout RandomSource) -> MetadataRecord {
    let skipped = Int64.random(in: (1 << 28)..<(1 << 32), using: &draw)
    var record = ProducerIdsRecord()
    record.brokerId = -1
    record.brokerEpoch = -1
    record.nextProducerId = image.nextProducerID.rawValue.adding(clamping: skipped)
    return .producerIds(record)
  }

  /// Refuses a change of the settings for all brokers that would make the cluster forget its past.
  func checkLineage(before: [String: String], after: [String: String]) throws(Refusal) {
    let history = Setting.streamsocialRemoteHistory.name
    guard after[history] == before[history] else {
      throw Refusal(code: .invalidConfig, message: "Only the controller sets \(history).")
    }
    guard Lineage(after).choice >= Lineage(before).choice else {
      throw Refusal(code: .invalidConfig, message: "\(Setting.streamsocialRemoteChoice.name) can only be raised.")
    }
  }
}
