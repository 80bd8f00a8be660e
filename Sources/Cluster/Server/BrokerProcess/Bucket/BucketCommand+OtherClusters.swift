import Broker
import Machine
import Primitives

extension BucketCommand {
  /// The ids of the other clusters that have objects at a node's bucket URL. Blocks.
  package static func otherClusters(besideNodeIn file: String) throws -> [String] {
    let node = try SettingArguments(file: file).configuration()
    let folders = try BrokerProcess.open(bucket(of: node)).perform(.folders("")).get().entries.map(\.name)
    return folders.filter { UUID128($0) != nil && $0 != node.clusterID }
  }
}
