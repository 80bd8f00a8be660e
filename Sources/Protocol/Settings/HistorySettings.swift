/// The settings by which a cluster tells itself from its copies. They exist only in the metadata, for all brokers.
extension Setting {
  /// The last terms of the controllers. Only the controller writes it.
  package static let streamsocialRemoteHistory = Setting("streamsocial.remote.history", .string, nil, .anyTime)
  /// The number that `bucket claim` raises above that of the other history.
  package static let streamsocialRemoteChoice = Setting("streamsocial.remote.choice", .long(from: 0), nil, .anyTime)
  /// The URLs of all buckets that the cluster has used, the latest last.
  package static let streamsocialRemoteUsedURLs = Setting("streamsocial.remote.used.urls", .list, nil, .anyTime)

  /// What the metadata remembers about the bucket.
  package static let memoryOfBucket = [
    streamsocialRemoteDeleted, streamsocialRemoteHistory, streamsocialRemoteChoice, streamsocialRemoteUsedURLs,
  ]
}
