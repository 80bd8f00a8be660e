import Sinks
import Social

/// With a forgotten prefix, a command would serve, write or erase the log of another platform.
package struct WrongTopicPrefix: Error, CustomStringConvertible {
  let directory: String
  /// The prefix that the platform in the directory last started with.
  let used: String

  package static func check(in directory: String) throws {
    guard let used = try FolderNote.topicPrefix(in: directory).lines().first, used != TopicPrefix.ofThisProcess else {
      return
    }
    throw WrongTopicPrefix(directory: directory, used: used)
  }

  package var description: String {
    let remedy: String =
      used.isEmpty ? "omit the topic prefix" : "add --topic-prefix \(used) (for `up`: \(TopicPrefix.variable)=\(used))"
    return "the platform in \(directory) reads \(used)\(SocialTopic.userActions.name), not "
      + "\(SocialTopic.userActions.nameInCluster). Give the other platform's --data-dir, or \(remedy) if you mean this "
      + "one. To change a directory's prefix, see docs/guides/refusals.md#the-platform"
  }
}
