import Synchronization

/// The fsyncs and file creations of this process that have not returned. They reveal a hung disk to a thread that is not
/// blocked itself.
package enum PendingDiskCalls {
  private static let starts = Mutex<[SuspendingClock.Instant]>([])

  /// The age of the oldest one. Zero if there is none.
  package static var longestWait: Duration { starts.withLock { $0.min() }.map { $0.duration(to: .now) } ?? .zero }

  static func begin() -> SuspendingClock.Instant {
    let start = SuspendingClock.now
    starts.withLock { $0.append(start) }
    return start
  }

  static func end(_ start: SuspendingClock.Instant) {
    starts.withLock { starts in
      if let index = starts.firstIndex(of: start) { starts.remove(at: index) }
    }
  }
}
