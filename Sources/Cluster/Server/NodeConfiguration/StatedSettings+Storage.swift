import Settings

/// Where records are kept, and for how long.
extension StatedSettings {
  mutating func logDirectory() -> String {
    let setting: Setting = isStated(.logDirs) || !isStated(.logDir) ? .logDirs : .logDir
    let folders = SettingValue.items(text(setting) ?? "")
    if folders.isEmpty { miss(setting, "name the directory for this node's data") }
    if Set(folders).count > 1 { refuse(setting, "\(setting) names several directories, but only one is supported") }
    return folders.first ?? ""
  }

  /// Nil without a bucket, and for a node that is only a controller.
  mutating func bucket() -> BucketSettings? {
    let enable = Setting.remoteLogStorageSystemEnable
    guard value(enable)?.flag == true else {
      if text(.streamsocialRemoteURL) != nil, !isStated(enable) { miss(enable, "set it to true to use the bucket") }
      return nil
    }
    guard roles.isBroker else { return nil }
    do { return try BucketSettings(SettingSources(file: values)) } catch {
      if !isRefused(error.setting) { refuse(isStated(error.setting) ? error.setting : enable, error.description) }
      return nil
    }
  }

  mutating func checkStorage() {
    // Only the one with the smallest unit counts, as in Kafka.
    let retention = [Setting.logRetentionMs, .logRetentionMinutes, .logRetentionHours].first(where: isStated)
    if let retention, !isRefused(retention), integer(retention) == 0 {
      refuse(retention, "\(retention)=0 would delete all records; write -1 to keep them forever, or at least 1")
    }
    let (least, most) = (Setting.logCleanerMinCompactionLagMs, Setting.logCleanerMaxCompactionLagMs)
    if integer(least) > integer(most) {
      refuse(least, "\(least)=\(integer(least)) must not be more than \(most)=\(integer(most))")
    }
    let selector = Setting.replicaSelectorClass
    if let name = text(selector), !name.hasSuffix("RackAwareReplicaSelector") {
      refuse(selector, "\(selector) can only be org.apache.kafka.common.replica.RackAwareReplicaSelector")
    }
  }
}
