import Sinks
import Social

/// With a forgotten prefix, a command would serve, write or erase the log of another platform.
struct WrongTopicPrefix: Error, CustomStringConvertible {
  let directory: String
  /// The prefix that the platform in the directory last started with.
  let used: String

  static func check(in directory: String) throws(WrongTopicPrefix) {
    guard let used = FolderNote.topicPrefix(in: directory).lines.first, used != TopicPrefix.ofThisProcess else {
      return
    }
    throw WrongTopicPrefix(directory: directory, used: used)
  }

  var description: String {
    let remedy: String =
      used.isEmpty ? "Remove --topic-prefix and $\(TopicPrefix.variable)" : "Add --topic-prefix \(used)"
    return "the platform in \(directory) reads \(used)\(SocialTopic.userActions.name), not "
      + "\(SocialTopic.userActions.nameInCluster). \(remedy), or give another --data-dir"
  }
}
