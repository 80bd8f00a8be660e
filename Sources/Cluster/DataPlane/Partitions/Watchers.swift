/// One partition of a Fetch that has read everything and waits for more.
package protocol PartitionWatcher: AnyObject {
  /// False once it no longer waits.
  var isWatching: Bool { get }
  /// Only the high watermark has changed. Returns whether this is a follower's, which continues to watch.
  func staysForHighWatermark() -> Bool
  /// The partition has changed, and has removed this watcher.
  func noteChange()
  /// Lets the waiting request check the change. It is called after all its partitions have noted theirs.
  func wakeFetch()
}

/// The fetches that wait for a change of one partition.
struct Watchers {
  private var all: [any PartitionWatcher] = []
  /// How many of them no longer watch the partition.
  private var left = 0
  /// They are released at the end of this turn.
  var areDue = false
  /// More than the high watermark has changed since they were last released.
  var concernsFollowers = false

  var isEmpty: Bool { all.isEmpty }

  mutating func add(_ watcher: any PartitionWatcher) { all.append(watcher) }

  /// There may be thousands of watchers, so they are looked through only when many have left.
  mutating func oneLeft() {
    left += 1
    guard left > 16, left > all.count / 2 else { return }
    all.removeAll { !$0.isWatching }
    left = 0
  }

  /// Tells the watchers of the change, forgets them, and adds them to `released`. A fetch that continues to wait must
  /// register again.
  ///
  /// If only the high watermark has changed, followers continue to watch. Their next response will say so.
  mutating func release(into released: inout [any PartitionWatcher]) {
    var staying = 0
    for index in all.indices {
      let watcher = all[index]
      if !concernsFollowers, watcher.staysForHighWatermark() {
        all[staying] = watcher
        staying += 1
      } else {
        watcher.noteChange()
        released.append(watcher)
      }
    }
    while all.count > staying { all.removeLast() }
    (left, areDue, concernsFollowers) = (0, false, false)
  }
}
