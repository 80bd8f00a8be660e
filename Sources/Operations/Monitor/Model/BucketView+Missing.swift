extension BucketView {
  /// The view of a cluster whose brokers have lost the bucket's settings.
  package static let missing = BucketView(
    problems: [
      "the brokers run without its settings, so nothing is backed up or erased there; restore them, or give the "
        + "bucket up with remote.log.storage.system.enable=false"
    ], problemCount: 1)
}
