import Settings

/// Where records are kept, and for how long.
extension StatedSettings {
  mutating func logDirectory() -> String {
    let name = isStated("log.dirs") || !isStated("log.dir") ? "log.dirs" : "log.dir"
    let folders = SettingValue.items(values[name] ?? "")
    if folders.isEmpty { miss(name, "name the directory for this node's data") }
    if Set(folders).count > 1 { refuse(name, "\(name) names several directories, but only one is supported") }
    return folders.first ?? ""
  }

  mutating func checkStorage() {
    // Only the one with the smallest unit counts, as in Kafka.
    let retention = ["log.retention.ms", "log.retention.minutes", "log.retention.hours"].first(where: isStated)
    if let retention, values[retention] != nil, integer(retention) == 0 {
      refuse(retention, "\(retention)=0 would delete all records; write -1 to keep them forever, or at least 1")
    }
    let (least, most) = ("log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms")
    if integer(least) > integer(most) {
      refuse(least, "\(least)=\(integer(least)) must not be more than \(most)=\(integer(most))")
    }
    let selector = "replica.selector.class"
    if let name = text(selector), !name.hasSuffix("RackAwareReplicaSelector") {
      refuse(selector, "\(selector) can only be org.apache.kafka.common.replica.RackAwareReplicaSelector")
    }
  }
}
