import Machine
import Metadata
import Partitions
import Primitives
import Tiering

/// Stores the settings of this broker's file in the bucket, unless it has done so. The file is lost with the machine,
/// but it decides how long topics keep their records.
final class SettingsKeeper {
  private var isStored = false

  func store(_ cluster: ClusterView, in bucket: Bucket, _ done: @escaping (ObjectFailure?) -> Void) {
    guard !isStored, let broker = cluster.image.broker(cluster.nodeID), broker.incarnation == cluster.incarnation,
      let key = StoredSettings.key(of: broker, in: bucket.layout)
    else { return done(nil) }
    bucket.send(.put(key, StoredSettings(file: cluster.fileValues).encoded)) { [self] result in
      if case .failure(let failure) = result { return done(failure) }
      isStored = true
      done(nil)
    }
  }
}
