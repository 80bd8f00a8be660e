import Primitives

/// Rules for topic names.
public enum TopicName {
  /// The quorum's log. It is stored beside the topics' logs, so a topic with this name would use the same folder.
  public static let clusterMetadata = "__cluster_metadata"

  /// Stores the groups' committed offsets. The number of its partitions decides which partition stores which group.
  public static let consumerOffsets = "__consumer_offsets"

  /// The longest name, in bytes.
  public static let maxBytes = 249

  /// Whether a topic with this name may have a folder in a log directory. Checked when a topic is created, and again
  /// when a name becomes a path, because an earlier version may have accepted the name.
  public static func mayHaveFolder(_ name: String) -> Bool { name != clusterMetadata && isValid(name) }

  public static func isValid(_ name: String) -> Bool { problem(name) == nil }

  /// Whether the name of the last partition's folder has at most 255 bytes, as file systems require.
  package static func hasRoom(_ name: String, partitions: Int32) -> Bool {
    name.utf8.count + 1 + String(max(0, partitions - 1)).utf8.count <= 255
  }

  /// Why a name is not allowed. Nil if it is.
  public static func problem(_ name: String) -> String? {
    if name.isEmpty { return "Topic name is invalid: the empty string is not allowed" }
    if name == "." || name == ".." { return "Topic name is invalid: '.' or '..' is not allowed" }
    if name.utf8.count > maxBytes {
      return "Topic name is invalid: the length of '\(name)' is longer than \(maxBytes)"
    }
    let allowed = name.utf8.allSatisfy { c in
      (48...57).contains(c) || (65...90).contains(c) || (97...122).contains(c) || c == 45 || c == 46 || c == 95
    }
    return allowed
      ? nil
      : "Topic name is invalid: '\(name)' contains one or more characters other than "
        + "ASCII alphanumerics, '.', '_' and '-'"
  }

  /// The existing topic whose name differs only in `.` and `_`. Both would have the same name in metrics. `known`:
  /// existing topic names by their folded form.
  package static func collision(of name: String, with known: [String: String]) -> String? {
    folded(name).flatMap { known[$0] }
  }

  /// The name with `_` in place of `.`. Nil if it contains neither, so it cannot collide.
  package static func folded(_ name: String) -> String? {
    guard name.utf8.contains(where: { $0 == 46 || $0 == 95 }) else { return nil }
    return String(decoding: name.utf8.map { $0 == 46 ? 95 : $0 }, as: UTF8.self)
  }
}
