import ClusterQueries
import Settings

/// The buckets that a cluster has used, according to its controller. No erasure reaches those that it has left.
package struct FormerBuckets {
  /// Whether the cluster once had a bucket, and has brokers without one now.
  package private(set) var isDetached = false
  /// The URLs that another one has replaced.
  package private(set) var urls: [String] = []

  init(of cluster: ClusterAccess) throws {
    let settings: [String: String] = try cluster.visibleSettings()
    guard settings[Setting.streamsocialRemoteHistory.name] != nil else { return }
    let reports = cluster.reports.buckets() ?? []
    isDetached = reports.count < cluster.metadata.brokers.count
    let used = Self.usedURLs(in: settings)
    let current = reports.isEmpty ? Array(used.suffix(1)) : reports.compactMap { $0.store?.address }
    urls = used.filter { !current.contains($0) }
  }

  /// Stops reporting a URL, and returns it as it was recorded. Throws unless it is that of a former bucket.
  package static func forget(_ url: String, at cluster: ClusterAccess) throws -> String {
    let url = url.hasSuffix("/") ? url : url + "/"
    let former = try FormerBuckets(of: cluster).urls
    guard former.contains(url) else {
      let known = former.isEmpty ? "none" : former.joined(separator: ", ")
      throw ErasureRefusal(description: "this URL is not a former bucket of the cluster, which has: \(known)")
    }
    let rest = usedURLs(in: try cluster.catalog.settings(of: .cluster)).filter { $0 != url }
    try cluster.orders.alter(.cluster, [(Setting.streamsocialRemoteUsedURLs.name, rest.joined(separator: ","))])
    return url
  }

  private static func usedURLs(in settings: [String: String]) -> [String] {
    SettingValue.items(settings[Setting.streamsocialRemoteUsedURLs.name] ?? "")
  }
}
