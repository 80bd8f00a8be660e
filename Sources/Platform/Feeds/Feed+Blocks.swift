import Database
import Sinks
import Social
import Visibility

/// The viewer, with the blocks and mutes that one response has loaded so far.
final class LoadedViewer {
  fileprivate(set) var viewer: Viewer

  init(_ viewer: Viewer) { self.viewer = viewer }
}

/// A celebrity may have any number of blocks, so a page loads only those with the users that it considers.
extension Feed {
  /// Call it before asking `viewer` about these users, who may count as hidden until then.
  func loadBlocks(with users: @autoclosure () -> [UserID]) throws(DatabaseError) {
    guard let user = viewer.user, viewer.isPartial else { return }
    let unknown = Set(users().filter(viewer.lacksBlocks))
    if unknown.isEmpty { return }
    // Each user takes several index look-ups, so reading the whole list may be cheaper.
    if unknown.count > TimelineView.preloadedBlocks, try loadAllBlocks(ifFewerThan: 4 * unknown.count) { return }
    let found = try view.blocksAndMutes(of: user, with: unknown)
    loaded.viewer.learn(blocksAndMutes: found, with: unknown)
  }

  /// Returns whether the viewer has all blocks and mutes afterwards.
  func loadAllBlocks(ifFewerThan limit: Int) throws(DatabaseError) -> Bool {
    guard let user = viewer.user, viewer.isPartial else { return true }
    guard limit > TimelineView.preloadedBlocks, let all = try view.blocksAndMutes(of: user, ifFewerThan: limit) else {
      return false
    }
    loaded.viewer.learn(blocksAndMutes: all, with: nil)
    return true
  }
}
