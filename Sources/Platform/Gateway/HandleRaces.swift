import Language
import Social
import Visibility

/// Keeps two users from taking handles that look alike at the same moment. It runs on the loop's thread.
///
/// In one gateway, the second request waits for the first, and the rules then refuse it. Two gateways may both accept
/// one. So each looks at its claims again when the results have them, and takes back those that came second.
final class HandleRaces {
  /// The ages at which a claim is reviewed. The later ones are for consumers that are behind.
  private static let reviewSeconds = [1, 2, 4, 16, 64, 256]

  /// The looks of the handles that are being written, by the slots of their requests.
  private var underWay: [Int: Set<String>] = [:]
  private var waiting: [Int: [() -> Void]] = [:]
  /// The claims of each recent second.
  private var claims: [Int: [HandleClaim]] = [:]
  private var second = 0

  /// Whether a request must wait for another one. If so, `retry` is called when that one has ended.
  func holds(_ batch: Batch, retry: @escaping () -> Void) -> Bool {
    guard !underWay.isEmpty, case let looks = batch.wantedHandles.flatMap(\.looks), !looks.isEmpty,
      let rival = underWay.first(where: { !$0.value.isDisjoint(with: looks) })
    else { return false }
    waiting[rival.key, default: []].append(retry)
    return true
  }

  func begin(_ batch: Batch, slot: Int) {
    for (user, looks) in batch.wantedHandles {
      underWay[slot, default: []].formUnion(looks)
      claims[second, default: []].append(HandleClaim(user, since: batch.timestamp))
    }
  }

  func end(slot: Int) {
    guard !underWay.isEmpty else { return }
    underWay[slot] = nil
    for retry in waiting.removeValue(forKey: slot) ?? [] { retry() }
  }

  /// Call it every second. Returns the claims to review now.
  func tick() -> [HandleClaim] {
    second += 1
    defer { claims[second - (Self.reviewSeconds.last ?? 0)] = nil }
    return Self.reviewSeconds.flatMap { claims[second - $0] ?? [] }
  }
}

extension Batch {
  fileprivate var wantedHandles: [(user: UserID, looks: Set<String>)] {
    entries.compactMap { entry in
      guard case .success(let accepted) = entry.result, !accepted.event.isImported else { return nil }
      return WriteFacts.handle(in: accepted.event).map { (accepted.event.user, Appearance.looks(of: $0)) }
    }
  }
}
