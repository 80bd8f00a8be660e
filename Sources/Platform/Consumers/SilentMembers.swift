import KafkaClient
import PostgresResults
import Sinks
import Synchronization

/// Takes consumers out of their groups when they no longer report to the database.
///
/// Otherwise their partitions would stand still for a session of 6 s. If the group's coordinator died with them, that
/// session would begin only when there is a new one. A living consumer that is taken out simply joins again.
final class SilentMembers: Sendable {
  /// Consumers report every second. After the upper bound, the session has ended anyway.
  private static let silence: ClosedRange<Int64> = 3000...15_000

  private let servers: String
  /// Those who are being taken out, or were, in their present silence.
  private let handled = Mutex<Set<String>>([])

  init(servers: String) { self.servers = servers }

  /// Brokers allow only some characters.
  static func instanceID(of name: String) -> String {
    String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
  }

  /// Call it every second. `listened` says for how long the database has answered, because nobody could report before.
  func remove(among members: [PlatformMember], from groups: [String], listened: Duration) {
    let names = Set(members.filter { Self.silence.contains($0.silentMilliseconds) }.map(\.name))
    guard listened >= .milliseconds(Self.silence.lowerBound) else { return }
    let new = handled.withLock { handled in
      defer { handled = names }
      return names.subtracting(handled)
    }
    for name in new {
      Task.detached { [self] in
        do throws(BrokerError) {
          let admin = try await Admin.connect(to: servers, timeout: .milliseconds(500), end: .now + .milliseconds(900))
          for group in groups {
            try await admin.remove(instance: Self.instanceID(of: name), from: group, timeout: .milliseconds(500))
          }
        } catch { _ = handled.withLock { $0.remove(name) } }
      }
    }
  }
}
