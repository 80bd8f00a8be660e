import Histories
import Metadata
import Primitives
import Settings
import Wire

/// What lets a cluster tell itself from its copies. Any new controller may be the first one of a copy.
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
    // The end of a catalog without a lineage also counts the quorum's own records.
    lineage.beginTerm(draw.next(), at: lineage.isEmpty ? nextOffset : earlierEnd, isOfCopy: isOfCopy)
    let record = MetadataImage.config(.clusterDefault, Setting.streamsocialRemoteHistory.name, lineage.text)
    append([record] + recordsForBucketURL, at: now, into: &effects)
  }

  /// Records the bucket's URL, so that an erasure can name the backup after the cluster has moved to another bucket.
  private var recordsForBucketURL: [MetadataRecord] {
    let name = Setting.streamsocialRemoteUsedURLs.name
    let used = SettingValue.items(image.configs[.clusterDefault]?[name] ?? "")
    guard let url = configuration.bucketURL, url != used.last else { return [] }
    var urls = used.filter { $0 != url } + [url]
    // Kafka's limit for the value of a setting.
    while urls.joined(separator: ",").utf8.count > Int16.max { urls.removeFirst() }
    return [MetadataImage.config(.clusterDefault, name, urls.joined(separator: ","))]
  }

  /// The lowest producer id that this controller may give out. Another history may have used the next ones, and a new
  /// producer with such an id could have its batches dropped as duplicates.
  ///
  /// The gap is random, because two copies have the same state, cannot ask each other, and may have wrong clocks.
  func firstSafeProducerID(after earlierEnd: Offset) -> Int64 {
    if flaw("a copy gives out producer ids again") { return 0 }
    guard earlierEnd > .zero else { return 0 }
    var draw = random.stream("producer ids")
    return image.nextProducerID.rawValue.adding(clamping: Int64.random(in: (1 << 28)..<(1 << 32), using: &draw))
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
