import Coordination
import Groups

/// How large an API's requests may be. Only Produce brings records, and only members of groups bring data of their own.
/// All other requests just name things, and a few hundred kilobytes can name all partitions of a cluster.
package enum RequestSize: Sendable {
  /// Names at most one thing.
  case small
  case naming
  /// Brings data, up to `socket.request.max.bytes`. Data that is too large for a group gets an error response, because
  /// a member that is disconnected would retry the same request.
  case large
}

enum RequestLimits {
  /// The limit for a request that names things, in bytes.
  static let namingBytes = 2 << 20
  /// The limit for a request that names at most one thing, in bytes.
  static let smallBytes = 64 << 10
  /// Larger requests of groups' members are refused. No batch of `__consumer_offsets` may be larger, either.
  static let memberBytes = Coordinator<GroupShard>.mostBatchBytes
  /// The most bytes that a node adds to a request that it forwards to the controller: its own name and the sender's.
  static let senderBytes = 128 << 10
  /// The limit for the arrays of a decoded request, in bytes. Enough for a hundred thousand names, or for fifty
  /// thousand topics with a partition each.
  static let arrayBytes = 8 << 20
  /// How much memory an unanswered request may use, as a multiple of its size on the wire.
  static let unfolding = 8

  /// The largest frame for an API. `large` is `socket.request.max.bytes`.
  static func maxBytes(_ key: Int16, large: Int) -> Int {
    switch ServedApis[key]?.size ?? .small {
    case .small: min(large, smallBytes)
    case .naming: min(large, namingBytes)
    case .large: large
    }
  }
}
