import Machine
import Primitives

/// Lets a broker run although its disk is full, so that somebody can delete a topic or shorten its retention. Until there
/// is space again, its logs take no records: it leads and serves reads, but follows nobody.
///
/// This is decided at the start. If the disk becomes full later, the broker ends, and others take over.
package final class DiskRoom {
  // Each append reads it. A change of it runs no other code.
  @exclusivity(unchecked) package private(set) var isFull: Bool
  /// Called when there is space again.
  package var hasSpaceAgain: (() -> Void)?
  private let reserve: DiskReserve
  private let log: Logger
  private var nextLook: Instant?

  init(_ reserve: DiskReserve, _ log: Logger) {
    self.reserve = reserve
    self.log = log
    isFull = reserve.isDiskFull
    if isFull {
      log.warn(
        "the disk is full: records can be read, but not written",
        "next=\"delete a topic or shorten its retention, or enlarge the disk\"")
    }
  }

  /// Must be called regularly.
  func tick(at now: Instant, on loop: any Loop) {
    guard let nextLook else {
      // A start has more important things to do.
      self.nextLook = now + (isFull ? .seconds(1) : .seconds(30))
      return
    }
    guard now >= nextLook else { return }
    if isFull, !reserve.isDiskFull {
      isFull = false
      log.info("the disk has space again")
      hasSpaceAgain?()
    }
    self.nextLook = now + (isFull ? .seconds(1) : .seconds(60))
    guard reserve.canGrow else { return }
    loop.offload { [reserve] in
      reserve.refill()
    } then: {
    }
  }
}
