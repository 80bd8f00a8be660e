import Libc
import Synchronization

/// Reserves file descriptors for files, so that sockets cannot use up all of them. A broker that cannot open files
/// could not store records.
///
/// If no other descriptor is left when a file is opened, it gets a reserved one. When a file is closed, its descriptor
/// refills the reserve.
public enum SpareDescriptors {
  private struct Spares {
    var idle: [Int32] = []
    /// Never released: `dup2` copies it.
    var pattern: Int32 = -1
  }

  private static let spares = Mutex(Spares())
  /// How many reserved descriptors are in use. Read without the lock whenever a file is closed.
  private static let missing = Atomic(0)

  /// Whether some reserved descriptors are in use.
  static var areInUse: Bool { missing.load(ordering: .relaxed) > 0 }

  /// Reserves this many descriptors. Call it once, when the process starts.
  public static func reserve(_ count: Int) {
    spares.withLock { spares in
      spares.pattern = open("/dev/null", O_RDONLY | O_CLOEXEC)
      guard spares.pattern >= 0 else { return }
      for _ in 0..<count {
        let spare = fcntl(spares.pattern, F_DUPFD_CLOEXEC, 0)
        if spare >= 0 { spares.idle.append(spare) }
      }
    }
  }

  /// Frees one descriptor for a file that is about to be opened. Returns false if none is reserved.
  static func release() -> Bool {
    spares.withLock { spares in
      guard let spare = spares.idle.popLast() else { return false }
      missing.add(1, ordering: .relaxed)
      close(spare)
      return true
    }
  }

  /// Closes a file's descriptor, or adds it to the reserve if the reserve is not full.
  static func take(_ descriptor: Int32) {
    guard areInUse else {
      close(descriptor)
      return
    }
    spares.withLock { spares in
      // `dup2` replaces the descriptor in one step, so a socket that is being accepted cannot get its number in
      // between.
      guard missing.load(ordering: .relaxed) > 0, replace(spares.pattern, descriptor) else {
        close(descriptor)
        return
      }
      spares.idle.append(descriptor)
      missing.subtract(1, ordering: .relaxed)
    }
  }

  private static func replace(_ pattern: Int32, _ descriptor: Int32) -> Bool {
    guard dup2(pattern, descriptor) == descriptor else { return false }
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    return true
  }
}
