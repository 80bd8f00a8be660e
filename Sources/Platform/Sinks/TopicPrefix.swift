import Libc
import Social

/// What stands before the names of a platform's topics and groups, so that a cluster can have several platforms.
public enum TopicPrefix {
  public static let variable = "STREAMSOCIAL_TOPIC_PREFIX"
  public static let rule = "must be at most 24 letters, digits, dots, hyphens or underscores, such as v2."

  /// Set the variable before this is first read. The processes that this one starts inherit it.
  public static let ofThisProcess = environmentVariable(variable) ?? ""

  public static func isValid(_ prefix: String) -> Bool {
    prefix.utf8.count <= 24 && prefix.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
  }
}

extension SocialTopic {
  /// Its name for Kafka. The API and the results use `name`.
  public var nameInCluster: String { TopicPrefix.ofThisProcess + name }
}

extension Sink {
  /// Its consumer group if its results are files.
  public var fileGroup: String { TopicPrefix.ofThisProcess + rawValue }
}
