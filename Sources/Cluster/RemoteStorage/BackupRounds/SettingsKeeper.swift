import Machine
import Metadata
import Partitions
import Primitives
import Tiering

/// Stores the settings of this broker's file in the bucket, unless it has done so. The file is lost with the machine,
/// but it decides how long topics keep their records.
final class SettingsKeeper {
  private var isStored = false

  /// - Parameter disabledAt: the time, if the backup is disabled. The note outlasts the settings that say so.
  func store(_ cluster: ClusterView, disabledAt: Int64?, in bucket: Bucket, _ done: @escaping (ObjectFailure?) -> Void)
  {
    guard !isStored, let broker = cluster.image.broker(cluster.nodeID), broker.incarnation == cluster.incarnation,
      let key = StoredSettings.key(of: broker, in: bucket.layout)
    else { return done(nil) }
    let finish: (ObjectFailure?) -> Void = { [self] failure in
      if failure == nil { isStored = true }
      done(failure)
    }
    bucket.send(.put(key, StoredSettings(file: cluster.fileValues).encoded)) { result in
      guard result.failure == nil, let disabledAt else { return finish(result.failure) }
      bucket.send(.put(bucket.layout.backupDisabledAt, Array("\(disabledAt)".utf8))) { finish($0.failure) }
    }
  }
}
